package eviction

import (
	"bytes"
	"slices"
	"sort"
)

// Candidate is a key that could be removed.
type Candidate struct {
	Database uint8
	Name     []byte
	Use      Use  // when it was sampled
	Expired  bool // only its bytes are left
	Score    uint64
}

// PoolSize is the number of candidates that are kept from one sample to the next.
const PoolSize = 16

// Pool has the candidates with the greatest scores. The zero Pool is empty.
type Pool struct {
	all []Candidate // by ascending score
}

// Add adds a candidate if it is among the best size ones. It copies the name.
func (p *Pool) Add(c Candidate, size int) {
	if len(p.all) >= size && c.Score <= p.all[len(p.all)-size].Score {
		return
	}
	p.all = slices.DeleteFunc(p.all, func(x Candidate) bool { return x.Database == c.Database && bytes.Equal(x.Name, c.Name) })
	c.Name = bytes.Clone(c.Name)
	p.all = slices.Insert(p.all, sort.Search(len(p.all), func(i int) bool { return p.all[i].Score >= c.Score }), c)
	p.all = slices.Delete(p.all, 0, max(len(p.all)-size, 0))
}

// Take removes the best candidate and returns it. ok is false if there is none.
func (p *Pool) Take() (c Candidate, ok bool) {
	n := len(p.all)
	if n == 0 {
		return c, false
	}
	c = p.all[n-1]
	p.all = slices.Delete(p.all, n-1, n)
	return c, true
}

// Reset removes all candidates.
func (p *Pool) Reset() { p.all = slices.Delete(p.all, 0, len(p.all)) }
