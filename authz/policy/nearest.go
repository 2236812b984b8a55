package policy

import "strings"

// longestCompared is more letters than the name of any action has. The rest of an entry
// is not compared, so that its length costs nothing.
const longestCompared = 80

// nearestAction is the action of the same service that takes the fewest changes of
// letters to get to, case aside; of equals the first by name. The service must be one of
// knownActions.
func nearestAction(entry string) string {
	service, name, _ := strings.Cut(entry, ":")
	service, name = strings.ToLower(service), strings.ToLower(name[:min(len(name), longestCompared)])
	best, least := "", 2*longestCompared
	for i, known := range knownActions[service] {
		if max(len(name)-len(known), len(known)-len(name)) > least {
			continue
		}
		if n := editDistance(name, foldedKnown[service][i]); n < least || n == least && known < best {
			best, least = known, n
		}
	}
	return service + ":" + best
}

// editDistance counts the letters to insert, delete or replace between two texts
// (Levenshtein), in one row of the table.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replace := diagonal
			if a[i] != b[j] {
				replace++
			}
			diagonal = row[j+1]
			row[j+1] = min(replace, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
