package lua

import (
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"strings"
	"unsafe"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

// redisLibrary returns the table redis.
func redisLibrary(l *vm.Machine) *vm.Table {
	t := library(l, functions{
		"call": redisCall, "pcall": redisPCall, "log": redisLog, "setresp": redisSetResp, "sha1hex": redisSHA1,
		"error_reply": redisErrorReply, "status_reply": redisStatusReply,
		"replicate_commands": redisTrue, "set_repl": redisSetRepl, "breakpoint": redisFalse, "debug": redisNothing,
		"acl_check_cmd": redisCheckACL,
	})
	for i, name := range [...]string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"} {
		l.SetField(t, name, vm.Int(i))
	}
	for i, name := range [...]string{"REPL_NONE", "REPL_AOF", "REPL_REPLICA", "REPL_ALL"} {
		l.SetField(t, name, vm.Int(i))
	}
	l.SetField(t, "REPL_SLAVE", t.Field("REPL_REPLICA"))
	l.SetField(t, "REDIS_VERSION_NUM", vm.Int(0x07000F))
	l.SetField(t, "REDIS_VERSION", vm.String("7.0.15"))
	return t
}

func redisCall(l *vm.Machine) int  { return stateOf(l).call(l, true) }
func redisPCall(l *vm.Machine) int { return stateOf(l).call(l, false) }

// call runs a command. raise says whether an error of the command is one of the script.
func (s *State) call(l *vm.Machine, raise bool) int {
	if s.registering != nil {
		return refuseCall(l, "a library can only call commands in its functions")
	}
	if wrong := s.takeWords(l); wrong != "" {
		return answer(l, failed(l, wrong), raise)
	}
	reply, err := s.host.Call(s.proto, s.words)
	clear(s.words)
	if err != nil {
		l.Stop(err)
	}
	l.Spend(callSteps)
	l.Hold()
	v, _ := replyValue(l, reply)
	l.Release()
	return answer(l, v, raise)
}

// callSteps is the number of steps that a call of the Host counts as.
const callSteps = 256

// takeWords makes the arguments the words of a command. It returns an error for the script, or "".
func (s *State) takeWords(l *vm.Machine) (wrong string) {
	if l.Top() == 0 {
		return "ERR Please specify at least one argument for this redis lib call"
	}
	s.words = s.words[:0]
	for _, v := range l.Values(1) {
		switch text, isText := v.Text(); {
		case isText:
			l.Spend(len(text) >> 4)
			s.words = append(s.words, bytesOf(text))
		case v.IsNumber():
			var digits [32]byte
			s.words = append(s.words, slices.Clone(number.Append(digits[:0], v.Float(), 17)))
		default:
			clear(s.words)
			return "ERR Lua redis lib command arguments must be strings or integers"
		}
	}
	return ""
}

// bytesOf returns the memory of a string, which must not be changed. The result is never nil, with which commands mean a
// missing argument.
func bytesOf(text string) []byte {
	if text == "" {
		return []byte{}
	}
	return unsafe.Slice(unsafe.StringData(text), len(text))
}

// failed returns the table that stands for an error.
func failed(l *vm.Machine, text string) vm.Value { return tagged(l, "err", l.NewString(text)) }

// answer returns a reply to the script, or raises it if it is an error.
func answer(l *vm.Machine, v vm.Value, raise bool) int {
	if t := v.Table(); t != nil && raise && t.Field("err") != vm.Nil {
		l.Raise(v)
	}
	return l.Push(v)
}

func redisLog(l *vm.Machine) int {
	if l.Top() < 2 {
		return answer(l, failed(l, "ERR redis.log() requires two arguments or more."), true)
	}
	level := l.Arg(1).Float()
	if !l.Arg(1).IsNumber() {
		return answer(l, failed(l, "ERR First argument must be a number (log level)."), true)
	}
	if !(level >= 0 && level <= 3) {
		return answer(l, failed(l, "ERR Invalid debug level."), true)
	}
	out, separator := l.Buffer(), ""
	for _, v := range l.Values(2) {
		if text, ok := v.ToString(); ok {
			out.WriteString(separator)
			out.WriteString(text)
			separator = " "
		}
	}
	text, _ := out.Finish().Text()
	l.Spend(callSteps)
	stateOf(l).host.Log(int(level), text)
	return 0
}

func redisSetResp(l *vm.Machine) int {
	if l.Top() != 1 {
		return answer(l, failed(l, "ERR redis.setresp() requires one argument."), true)
	}
	proto := l.Num(1)
	if proto != 2 && proto != 3 {
		return answer(l, failed(l, "ERR RESP version must be 2 or 3."), true)
	}
	stateOf(l).proto = int(proto)
	return 0
}

func redisSHA1(l *vm.Machine) int {
	if l.Top() != 1 {
		return answer(l, failed(l, "ERR wrong number of arguments"), true)
	}
	text, _ := l.Arg(1).ToString()
	l.Spend(len(text) >> 1)
	sum := sha1.Sum(bytesOf(text))
	return l.PushString(hex.EncodeToString(sum[:]))
}

// redisErrorReply returns the table for an error. If the text has no code, the error gets the code
// ERR.
func redisErrorReply(l *vm.Machine) int {
	text, ok := l.Arg(1).Text()
	if l.Top() != 1 || !ok {
		return answer(l, failed(l, "ERR wrong number or type of arguments"), false)
	}
	message := strings.TrimPrefix(text, "-")
	if !strings.Contains(message, " ") {
		message = "ERR " + message
	}
	return answer(l, failed(l, message), false)
}

func redisStatusReply(l *vm.Machine) int {
	text, ok := l.Arg(1).Text()
	if l.Top() != 1 || !ok {
		return answer(l, failed(l, "ERR wrong number or type of arguments"), false)
	}
	return l.Push(tagged(l, "ok", vm.String(text)))
}

func redisSetRepl(l *vm.Machine) int {
	if n := l.Int(1); n < 0 || n > 3 {
		return answer(l, failed(l, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."), true)
	}
	return 0
}

func redisNothing(_ *vm.Machine) int { return 0 }

func redisTrue(l *vm.Machine) int {
	return l.Push(vm.True)
}

func redisFalse(l *vm.Machine) int {
	return l.Push(vm.False)
}

// redisCheckACL returns whether the user may send a command.
func redisCheckACL(l *vm.Machine) int {
	s := stateOf(l)
	if wrong := s.takeWords(l); wrong != "" {
		return answer(l, failed(l, wrong), true)
	}
	allowed, known := s.host.Allows(s.words)
	clear(s.words)
	if !known {
		return answer(l, failed(l, "ERR Invalid command passed to redis.acl_check_cmd()"), true)
	}
	return l.Push(vm.Bool(allowed))
}
