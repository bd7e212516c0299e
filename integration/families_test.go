package integration

import (
	"slices"
	"testing"
)

// allFamilies returns the families of TestDifferential. The file family_NAME_test.go has the choices of a family.
func allFamilies() []family {
	families := []family{
		{name: "strings", share: 14, choices: stringChoices()},
		{name: "set", share: 14, choices: setChoices()},
		{name: "ranges", share: 8, choices: rangeChoices(), exact: true},
		{name: "counters", share: 10, choices: counterChoices(), exact: true},
		{name: "keys", share: 10, choices: keyChoices(), exact: true},
		{name: "scan", share: 3, choices: scanChoices()},
		{name: "hashes", share: 10, choices: hashChoices()},
		{name: "sets", share: 10, choices: collectionSetChoices()},
		{name: "collections", share: 6, choices: bigChoices()},
		{name: "streams", share: 10, choices: streamChoices()},
		{name: "groups", share: 10, choices: groupChoices()},
		{name: "waiting", share: 5, choices: waitingChoices()},
		{name: "largestreams", share: 3, choices: largeStreamChoices(), length: 2000},
		{name: "expire", share: 8, choices: expireChoices()},
		{name: "expireat", share: 7, choices: expireAtChoices(), exact: true},
		{name: "bits", share: 9, choices: bitChoices(), exact: true},
		{name: "bitfield", share: 7, choices: bitfieldChoices()},
		{name: "lcs", share: 4, choices: lcsChoices()},
		{name: "object", share: 4, choices: objectChoices()},
		{name: "dump", share: 3, choices: dumpChoices()},
		{name: "lists", share: 12, choices: listChoices(), exact: true},
		{name: "blocking", share: 4, choices: blockingChoices(), exact: true},
		{name: "sortedsets", share: 14, choices: sortedSetChoices()},
		{name: "lex", share: 4, choices: lexChoices()},
		{name: "geo", share: 8, choices: geoChoices()},
		{name: "hyperloglog", share: 4, choices: hyperLogLogChoices()},
		{name: "transactions", share: 8, choices: transactionChoices(), exact: true},
		{name: "watch", share: 8, choices: watchChoices(), exact: true},
		{name: "databases", share: 8, choices: databaseChoices(), exact: true},
		{name: "multikey", share: 16, choices: multiKeyChoices(), setup: multiKeySetup(), length: 500, exact: true},
		{name: "connection", share: 6, choices: connectionChoices()},
		{name: "client", share: 5, choices: clientChoices()},
		{name: "users", share: 8, choices: userChoices(), setup: userSetup(), after: userSetup()[:1]},
		{name: "tracking", share: 3, choices: trackingChoices()},
		{name: "invalidations", share: 4, choices: invalidationChoices(), setup: invalidationSetup(), mixed: true, lasts: true},
		{name: "server", share: 5, choices: serverChoices()},
		{name: "config", share: 4, choices: configChoices(), setup: configDefaults(), after: configDefaults()},
		{name: "policies", share: 3, choices: policyChoices(), after: configDefaults(), evicts: true},
		{name: "command", share: 4, choices: commandChoices()},
		{name: "scripts", share: 6, choices: scriptChoices(), exact: true},
		{name: "functions", share: 2, choices: functionChoices()},
		{name: "pubsub", share: 4, choices: pubsubChoices()},
		{name: "events", share: 6, choices: eventChoices(), setup: eventSetup(), after: eventDefaults(), lasts: true},
		{name: "inline", share: 5, choices: inlineChoices()},
		{name: "large", share: 2, choices: largeChoices(), length: 80},
	}
	return append(families, family{name: "mixed", share: 20, choices: mixedChoices(), length: 1000, mixed: true})
}

// families returns all families, with the one that needs the syntax of redis-server's commands.
func (p *pair) families(t *testing.T) []family {
	names, _, _ := p.inBoth(t)
	docs := documentation(t, p.redisAddr)
	return append(allFamilies(),
		family{name: "syntax", share: 30, choices: syntaxChoices(names, docs), length: 1000, mixed: true},
		family{name: "pages", share: 20, choices: pageChoices(names, docs), length: 500, mixed: true, pages: true,
			setup: pageSetup()})
}

// mixedChoices returns the choices of all families about keys. With family.mixed they use the same ones.
func mixedChoices() []choice {
	return append(slices.Concat(
		stringChoices(), setChoices(), rangeChoices(), counterChoices(), keyChoices(), expireAtChoices(), bitChoices(),
		bitfieldChoices(), lcsChoices(), dumpChoices(), hashChoices(), collectionSetChoices(), listChoices(),
		sortedSetChoices(), geoChoices(), hyperLogLogChoices(), streamChoices(), groupChoices(),
	), choice{20, growCollection})
}
