package command

import (
	"fmt"
	"strings"
	"testing"
)

func TestClusterRing(t *testing.T) {
	n, _ := startMember(t)
	n.srv.SetTopology(threeMembers(2, memberA, func(o *TopologyOptions) {
		o.Members[0].Zone = "east"
		o.Members[1].Leaving = true
		o.Members[2].Draining = true
		o.Owners = func(slot uint16) []int {
			if slot < 100 {
				return []int{0, 2}
			}
			return []int{1}
		}
	}))
	want := func(head, memberHead string) string {
		member := func(id, zone, role string) string {
			return memberHead + bulkOf("id") + bulkOf(id) + bulkOf("zone") + bulkOf(zone) + bulkOf("role") + bulkOf(role)
		}
		ranges := ""
		for _, r := range []string{"0 99 0 0 2", "100 5460 0 1", "5461 10921 1 1", "10922 16383 2 1"} {
			numbers := strings.Fields(r)
			ranges += fmt.Sprintf("*%d\r\n:%s\r\n", len(numbers), strings.Join(numbers, "\r\n:"))
		}
		return head + bulkOf("members") + "*3\r\n" + member(memberA, "east", "active") + member(memberB, "", "leaving") +
			member(memberC, "", "draining") + bulkOf("ranges") + "*4\r\n" + ranges
	}
	n.play([]adminCase{{"cluster ring", want("*4\r\n", "*6\r\n"), want("%2\r\n", "%3\r\n")}})
}
