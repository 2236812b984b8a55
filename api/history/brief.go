package history

import (
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// A brief list shows the effects on briefRecords records of a change that has more than bulkRecords, such as a step of an import.
const bulkRecords, briefRecords = 50, 5

// abridge returns the records of a change whose effects are listed. Of a bulk change, it lists only the records that the list is about.
func (s *viewer) abridge(seen []iam.Changed, about string) []iam.Changed {
	if len(seen) <= bulkRecords {
		return seen
	}
	brief := v1.Brief.In(s.Form)
	var listed []iam.Changed
	for i := 0; about != "" && i < len(seen) && (!brief || len(listed) < briefRecords); i++ {
		if isAbout(&seen[i], about) {
			listed = append(listed, seen[i])
		}
	}
	switch {
	case len(listed) > 0:
		return listed
	case brief:
		return seen[:briefRecords:briefRecords]
	}
	return seen
}
