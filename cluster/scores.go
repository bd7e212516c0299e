package cluster

import (
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/replication/peer"
	"github.com/rldb/rldb/ring"
)

// A request for scores is the order of eviction, one byte, and names, each after its length. The answer is a
// score for each name. Lengths and scores are uvarints.

// noScore is the score of a key that a member knows nothing of.
const noScore = math.MaxUint64

// Scores implements command.Cluster.
func (n *Node) Scores(order eviction.Order, names [][]byte) []uint64 {
	scores := slices.Repeat([]uint64{noScore}, len(names))
	v := n.view.Load()
	if v == nil {
		return scores
	}
	asked := map[ring.ID][]int{} // indexes in names
	var owners []uint16
	for i, name := range names {
		owners = v.Owners(ring.Slot(name), owners[:0])
		for _, at := range owners {
			if id := v.Members[at].ID; id != v.Self && n.pool.Up(peer.ID(id)) {
				asked[id] = append(asked[id], i)
			}
		}
	}
	var all sync.WaitGroup
	var mu sync.Mutex // guards scores
	for id, indexes := range asked {
		request := []byte{messageScores, byte(order)}
		for _, i := range indexes {
			request = append(binary.AppendUvarint(request, uint64(len(names[i]))), names[i]...)
		}
		all.Add(1)
		n.pool.Start(peer.ID(id), 0, request, func(answer []byte, _ error) { // without an answer, the others decide
			defer all.Done()
			mu.Lock()
			defer mu.Unlock()
			for _, i := range indexes {
				score, size := binary.Uvarint(answer)
				if size <= 0 {
					return
				}
				scores[i], answer = min(scores[i], score), answer[size:]
			}
		})
	}
	all.Wait()
	return scores
}

// answerScores answers a request for scores, which lacks its first byte.
func answerScores(request []byte, score func(eviction.Order, []byte) (uint64, bool)) (answer []byte, _ error) {
	if len(request) == 0 {
		return nil, errMessage
	}
	for order, rest := eviction.Order(request[0]), request[1:]; len(rest) > 0; {
		length, size := binary.Uvarint(rest)
		if size <= 0 || length > uint64(len(rest)-size) {
			return nil, errMessage
		}
		s, ok := score(order, rest[size:size+int(length)])
		if !ok {
			s = noScore
		}
		answer, rest = binary.AppendUvarint(answer, s), rest[size+int(length):]
	}
	return answer, nil
}
