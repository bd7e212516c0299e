package lua

import "github.com/rldb/rldb/lua/internal/vm"

func coroutineFunctions() functions {
	return functions{
		"create": coroutineCreate, "resume": coroutineResume, "running": coroutineRunning,
		"status": coroutineStatus, "wrap": coroutineWrap, "yield": vm.Yield,
	}
}

func coroutineCreate(l *vm.Machine) int {
	if body := l.Arg(1).Function(); body == nil || body.IsNative() {
		l.ArgError(1, "Lua function expected")
	}
	return l.Push(l.NewThread(l.Arg(1)).Value())
}

func threadArg(l *vm.Machine) *vm.Thread {
	t := l.Arg(1).Thread()
	if t == nil {
		l.ArgError(1, "coroutine expected")
	}
	return t
}

func coroutineResume(l *vm.Machine) int {
	n, ok := l.Resume(threadArg(l), l.Top()-1)
	l.Values(1)[0] = vm.Bool(ok)
	return 1 + n
}

func coroutineWrap(l *vm.Machine) int {
	coroutineCreate(l)
	return l.Push(l.Bind(resumeWrapped, l.Arg(l.Top())))
}

// resumeWrapped is the function that coroutine.wrap returns. It keeps the coroutine.
func resumeWrapped(l *vm.Machine) int {
	n, ok := l.Resume(l.Bound(0).Thread(), l.Top())
	if !ok {
		raiseAt(l, l.Arg(1), 1)
	}
	return n
}

func coroutineRunning(l *vm.Machine) int { return l.Push(l.Running()) }

func coroutineStatus(l *vm.Machine) int { return l.Push(vm.String(threadArg(l).Status())) }
