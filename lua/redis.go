package lua

import (
	"crypto/sha1"
	"encoding/hex"
	"strings"
	"unsafe"

	vm "github.com/yuin/gopher-lua"
)

// redisLibrary returns the table redis.
func (s *State) redisLibrary() *vm.LTable {
	t := s.library(map[string]function{
		"call": redisCall, "pcall": redisPCall, "log": redisLog, "setresp": redisSetResp, "sha1hex": redisSHA1,
		"error_reply": redisErrorReply, "status_reply": redisStatusReply,
		"replicate_commands": redisTrue, "set_repl": redisSetRepl, "breakpoint": redisFalse, "debug": redisNothing,
		"acl_check_cmd": redisCheckACL,
	})
	for name, n := range map[string]float64{
		"LOG_DEBUG": 0, "LOG_VERBOSE": 1, "LOG_NOTICE": 2, "LOG_WARNING": 3,
		"REPL_NONE": 0, "REPL_AOF": 1, "REPL_SLAVE": 2, "REPL_REPLICA": 2, "REPL_ALL": 3,
		"REDIS_VERSION_NUM": 0x07000F,
	} {
		t.RawSetString(name, vm.LNumber(n))
	}
	t.RawSetString("REDIS_VERSION", vm.LString("7.0.15"))
	return t
}

func redisCall(s *State, l *vm.LState) int  { return s.call(l, true) }
func redisPCall(s *State, l *vm.LState) int { return s.call(l, false) }

// call runs a command. raise says whether an error of the command is one of the script.
func (s *State) call(l *vm.LState, raise bool) int {
	if s.registering != nil {
		return s.refuseCall(l, "a library can only call commands in its functions")
	}
	if wrong := s.takeWords(l); wrong != "" {
		return s.answer(l, s.failed(wrong), raise)
	}
	reply, err := s.host.Call(s.proto, s.words)
	clear(s.words)
	if err != nil {
		s.meter.stop = err
		l.RaiseError("%s", err)
	}
	s.meter.spend(l, 32+len(reply)>>4)
	v, _ := s.value(reply)
	return s.answer(l, v, raise)
}

// takeWords makes the arguments the words of a command. It returns an error for the script, or "".
func (s *State) takeWords(l *vm.LState) (wrong string) {
	if l.GetTop() == 0 {
		return "ERR Please specify at least one argument for this redis lib call"
	}
	s.words = s.words[:0]
	for i := 1; i <= l.GetTop(); i++ {
		switch v := l.Get(i).(type) {
		case vm.LString:
			word := []byte{} // not nil, with which commands mean a missing argument
			if v != "" {
				word = unsafe.Slice(unsafe.StringData(string(v)), len(v))
			}
			s.words = append(s.words, word)
		case vm.LNumber:
			s.words = append(s.words, appendNumber(make([]byte, 0, 24), float64(v), 17))
		default:
			return "ERR Lua redis lib command arguments must be strings or integers"
		}
	}
	return ""
}

// failed returns the table that stands for an error.
func (s *State) failed(text string) *vm.LTable { return s.tagged("err", vm.LString(text)) }

// answer returns a reply to the script, or raises it if it is an error.
func (s *State) answer(l *vm.LState, v vm.LValue, raise bool) int {
	if t, ok := v.(*vm.LTable); ok && raise && t.RawGetString("err") != vm.LNil {
		l.Error(t, 1)
	}
	l.Push(v)
	return 1
}

func redisLog(s *State, l *vm.LState) int {
	if l.GetTop() < 2 {
		return s.answer(l, s.failed("ERR redis.log() requires two arguments or more."), true)
	}
	level, ok := l.Get(1).(vm.LNumber)
	if !ok {
		return s.answer(l, s.failed("ERR First argument must be a number (log level)."), true)
	}
	if level < 0 || level > 3 {
		return s.answer(l, s.failed("ERR Invalid debug level."), true)
	}
	var words []string
	for i := 2; i <= l.GetTop(); i++ {
		if text, ok := toString(l.Get(i)); ok {
			words = append(words, text)
		}
	}
	s.host.Log(int(level), strings.Join(words, " "))
	return 0
}

func redisSetResp(s *State, l *vm.LState) int {
	if l.GetTop() != 1 {
		return s.answer(l, s.failed("ERR redis.setresp() requires one argument."), true)
	}
	proto := s.num(l, 1)
	if proto != 2 && proto != 3 {
		return s.answer(l, s.failed("ERR RESP version must be 2 or 3."), true)
	}
	s.proto = int(proto)
	return 0
}

func redisSHA1(s *State, l *vm.LState) int {
	if l.GetTop() != 1 {
		return s.answer(l, s.failed("ERR wrong number of arguments"), true)
	}
	text, _ := toString(l.Get(1))
	s.meter.spend(l, len(text)>>5)
	sum := sha1.Sum([]byte(text))
	return pushString(l, hex.EncodeToString(sum[:]))
}

// redisErrorReply returns the table for an error. If the text has no code, the error gets the code
// ERR.
func redisErrorReply(s *State, l *vm.LState) int {
	text, ok := l.Get(1).(vm.LString)
	if l.GetTop() != 1 || !ok {
		return s.answer(l, s.failed("ERR wrong number or type of arguments"), false)
	}
	message := strings.TrimPrefix(string(text), "-")
	if !strings.Contains(message, " ") {
		message = "ERR " + message
	}
	return s.answer(l, s.failed(message), false)
}

func redisStatusReply(s *State, l *vm.LState) int {
	text, ok := l.Get(1).(vm.LString)
	if l.GetTop() != 1 || !ok {
		return s.answer(l, s.failed("ERR wrong number or type of arguments"), false)
	}
	t := s.l.NewTable()
	t.RawSetString("ok", text)
	return s.answer(l, t, false)
}

func redisSetRepl(s *State, l *vm.LState) int {
	if n := s.int(l, 1); n < 0 || n > 3 {
		return s.answer(l, s.failed("ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."), true)
	}
	return 0
}

func redisNothing(_ *State, _ *vm.LState) int { return 0 }

func redisTrue(_ *State, l *vm.LState) int {
	l.Push(vm.LTrue)
	return 1
}

func redisFalse(_ *State, l *vm.LState) int {
	l.Push(vm.LFalse)
	return 1
}

// redisCheckACL returns whether the user may send a command.
func redisCheckACL(s *State, l *vm.LState) int {
	if wrong := s.takeWords(l); wrong != "" {
		return s.answer(l, s.failed(wrong), true)
	}
	allowed, known := s.host.Allows(s.words)
	clear(s.words)
	if !known {
		return s.answer(l, s.failed("ERR Invalid command passed to redis.acl_check_cmd()"), true)
	}
	l.Push(vm.LBool(allowed))
	return 1
}
