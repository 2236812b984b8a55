package quick

import (
	_ "embed"
	"encoding/json"
	"runtime"

	"github.com/doorward/doorward/bench/measure"
)

// Checked is the cost ratio of two operations, by instruction count and as timed by package measure.
type RatioCheck struct {
	Name         string
	Instructions float64
	Measured     measure.Ratio
}

//go:embed recorded.json
var recorded []byte

// Check validates the method of package measure against instruction counts. It uses policy decisions, because they do not use the
// CPU's cryptographic acceleration, which the counts do not reflect.
func Check(rounds int) ([]RatioCheck, error) {
	var r Recorded
	if err := json.Unmarshal(recorded, &r); err != nil {
		return nil, err
	}
	once, end, err := prepare("decide/1")
	if err != nil {
		return nil, err
	}
	defer end()
	works := []measure.Work{once, {Do: func(n int) { once.Do(2 * n) }}}
	checked := []RatioCheck{{Name: "a decision made twice ÷ once", Instructions: 2}}
	counts := r[runtime.GOARCH].Works
	for _, name := range []string{"decide/100", "decide/1000"} {
		if counts[name].Instructions == 0 {
			continue
		}
		work, end, err := prepare(name)
		if err != nil {
			return nil, err
		}
		defer end()
		works = append(works, work)
		checked = append(checked, RatioCheck{Name: name + " ÷ decide/1", Instructions: counts[name].Instructions / counts["decide/1"].Instructions})
	}
	costs := measure.Compare(rounds, works...)
	for i := range checked {
		checked[i].Measured = costs[i+1].Over(costs[0])
	}
	return checked, nil
}
