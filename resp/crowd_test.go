package resp

import "testing"

func TestCrowding(t *testing.T) {
	crowded := usage{rounds: 500, requests: 2000}
	for _, x := range []struct {
		name   string
		u      usage
		shared bool
		want   bool
	}{
		{"many clients on a shared machine", crowded, true, true},
		{"a machine of its own", crowded, false, false},
		{"few clients", usage{rounds: 1000, requests: 450}, true, false},
		{"a short burst", usage{rounds: 2, requests: 50}, true, false},
		{"idle", usage{}, true, false},
	} {
		if got := new(crowding).next(x.u, x.shared); got != x.want {
			t.Errorf("%s: %v", x.name, got)
		}
	}
	var c crowding
	windows := 0
	for u := crowded; c.next(u, true) && windows <= crowdWindows; u = (usage{}) {
		windows++
	}
	if windows != crowdWindows {
		t.Errorf("a crowded window counts for %d windows, want %d", windows, crowdWindows)
	}
}
