package main

import (
	"context"
	"fmt"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/policies"
	"github.com/doorward/doorward/bench/peers/quick"
	"github.com/doorward/doorward/bench/peers/requests"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/workload"
)

// principals are the numbers of statements of those who ask.
var principals = []int{1, 100, 1_000}

// requestSection measures whole answers beside the cryptography in them, and the
// public signers that servers verify with.
func requestSection(page *page) error {
	ctx := context.Background()
	verify := bench.Verify{Statements: principals}
	works, end, err := verify.Works(ctx)
	if end != nil {
		defer end()
	}
	if err != nil {
		return err
	}
	statements := workload.Mix(principals[len(principals)-1])
	bucket, object := statements[0].Bucket, statements[0].Prefix+"2026/11/report.csv"
	r, err := bench.Get("AKIAALICEALICEALICE1", bench.Secret, bucket, object)
	if err != nil {
		return err
	}
	minio, err := policies.NewMinIO(statements)
	if err != nil {
		return err
	}
	decide := minio.Prepare(workload.Question{Action: "s3:GetObject", Bucket: bucket, Key: object, SourceIP: "10.20.30.40"})
	if !decide() {
		return fmt.Errorf("MinIO's policy package denies a request that the policy allows")
	}
	sign := requests.SignMinIO(r.Clone(ctx))
	works = append(works, requests.SignAWS(r.Clone(ctx)), sign, measure.Work{
		Name: fmt.Sprintf("minio-go signer, then minio/pkg policy; %d statements", len(statements)),
		Do: func(n int) {
			for range n {
				sign.Do(1)
				decide()
			}
		},
	})

	turns := 2 * page.rounds // so that each work has some while nobody else uses the core
	costs := measure.Compare(turns, works...)
	table := page.figures.Add("requests", "rounds", turns)
	for i, c := range costs {
		table.Row(works[i].Name, append(bench.Costs(c), bench.OverFloor(c, costs[0])...)...)
	}
	verify.Rounds = turns
	if err := verify.Mixed(ctx, page.figures); err != nil {
		return err
	}
	return page.method(turns)
}

// method says how far the ratios can be trusted.
func (p *page) method(turns int) error {
	checked, err := quick.Check(turns)
	if err != nil {
		return err
	}
	table := p.figures.Add("method", "rounds", turns)
	for _, c := range checked {
		table.Row(c.Name, report.Figure{Name: "instructions", Unit: report.Ratio, Value: c.Instructions},
			report.Figure{Name: cpuTime, Unit: report.Ratio, Value: c.Measured.Median},
			report.Figure{Name: "lower quartile", Unit: report.Ratio, Value: c.Measured.Low},
			report.Figure{Name: "upper quartile", Unit: report.Ratio, Value: c.Measured.High})
	}
	return nil
}
