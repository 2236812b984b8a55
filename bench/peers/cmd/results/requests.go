package main

import (
	"context"
	"fmt"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/measure"
	"github.com/doorward/doorward/bench/peers/policies"
	"github.com/doorward/doorward/bench/peers/requests"
	"github.com/doorward/doorward/bench/workload"
)

// heldStatements is the number of statements of the caller.
const heldStatements = 1000

// requestSection measures whole answers beside the cryptography in them, and the
// public signers that servers verify with.
func requestSection(page *page) error {
	ctx := context.Background()
	verify := bench.Verify{Statements: []int{heldStatements}}
	works, end, err := verify.Works(ctx)
	if end != nil {
		defer end()
	}
	if err != nil {
		return err
	}
	statements := workload.Mix(heldStatements)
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
	baseline, ours := works[0], works[len(works)-1]
	works = []measure.Work{baseline, ours, requests.SignAWS(r.Clone(ctx)), sign, {
		Name: fmt.Sprintf("minio-go signer, then minio/pkg policy; %d statements", len(statements)),
		Do: func(n int) {
			for range n {
				sign.Do(1)
				decide()
			}
		},
	}}

	turns := 2 * page.rounds // so that each work has some while nobody else uses the core
	costs := measure.Compare(turns, works...)
	table := page.figures.Add("requests", "rounds", turns)
	for i, c := range costs {
		table.Row(works[i].Name, append(bench.Costs(c), bench.OverFloor(c, costs[0])...)...)
	}
	table.Rows[1].Figures = append(table.Rows[1].Figures, formatComparison("÷ MinIO's libraries", costs[1].Over(costs[len(costs)-1]))...)
	verify.Rounds = turns
	return verify.Mixed(ctx, page.figures)
}
