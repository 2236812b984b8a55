package front

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/doorward/doorward/bench"
)

// Copy returns a [bench.Door] whose workers each upload or download a file as users do: with aws-sdk-go-v2, which signs requests
// and checksums all the data that it transfers.
func (s *Site) Copy(way Route, method string, size, workers int) (bench.Door, error) {
	client := s3.New(s3.Options{
		Region: "us-east-1", BaseEndpoint: &way.url, UsePathStyle: true,
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: string(way.as.AccessKeyID), SecretAccessKey: way.as.Secret}, nil
		}),
	})
	copy := s.download
	if method == http.MethodPut {
		copy = s.upload
		for worker := range workers {
			if err := os.WriteFile(s.file(worker), s.content[:size], 0o600); err != nil {
				return bench.Door{}, err
			}
		}
	}
	return bench.Door{Name: way.Name, Workers: workers, Each: 1, Ask: func(worker int, _ uint64) error {
		return copy(client, worker, size)
	}}, nil
}

func (s *Site) file(worker int) string { return filepath.Join(s.dir, fmt.Sprint("file-", worker)) }

func (s *Site) upload(client *s3.Client, worker, _ int) error {
	file, err := os.Open(s.file(worker))
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = client.PutObject(context.Background(), &s3.PutObjectInput{Bucket: aws.String("bucket"), Key: aws.String(fmt.Sprint("file-", worker)), Body: file})
	return err
}

func (s *Site) download(client *s3.Client, worker, size int) error {
	answer, err := client.GetObject(context.Background(), &s3.GetObjectInput{Bucket: aws.String("bucket"), Key: aws.String(fmt.Sprint("file-", worker))})
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	file, err := os.Create(s.file(worker))
	if err != nil {
		return err
	}
	defer file.Close()
	if n, err := io.Copy(file, answer.Body); err != nil || n != int64(size) {
		return fmt.Errorf("%d bytes of %d, %v", n, size, err)
	}
	return nil
}
