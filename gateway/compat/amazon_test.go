package compat

import (
	"strings"
	"testing"
)

func TestOnlyTheEndpointsOfS3CountAsAmazon(t *testing.T) {
	const (
		endpoints = `s3 S3 s3-external-1 s3.REGION s3-REGION s3.dualstack.REGION s3-fips.REGION s3-fips-REGION s3-fips.dualstack.REGION
			bucket.vpce-1a2b3c4d-5e6f.s3.REGION.vpce bucket.vpce-1a2b3c4d-5e6f-REGIONa.s3.REGION.vpce vpce-123-abc.s3.REGION.vpce`
		customers = `s3-x.REGION.elb s3-x-1.elb.REGION s3-REGION.elb s3-REGION.REGION.elb s3.REGION.elb dualstack.s3-x-1.REGION.elb
			ec2-192-0-2-1.compute-1 ec2-192-0-2-1.REGION.compute s3.compute-1 s3.execute-api.REGION vpce-1a-2b.vpce-svc-3c.REGION.vpce
			s3.vpce-1a-2b.vpce-svc-3c.REGION.vpce s3-object-lambda.REGION xs3 xs3.REGION`
	)
	for region, domain := range map[string]string{
		"eu-west-1": "amazonaws.com", "us-gov-east-1": "amazonaws.com", "cn-northwest-1": "amazonaws.com.cn", "eusc-de-east-1": "amazonaws.eu",
	} {
		for names, want := range map[string]string{endpoints: domain, customers: ""} {
			for name := range strings.FieldsSeq(names) {
				host := strings.ReplaceAll(name, "REGION", region) + "." + domain
				if got := AmazonDomain(host); got != want || AmazonDomain(host+".example.org") != "" {
					t.Errorf("%s has the domain %q, want %q; or it matches with a suffix", host, got, want)
				}
			}
		}
	}
}
