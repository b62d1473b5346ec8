package s3

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

var errKeys = errors.New("no keys for the store")

// keyring returns where requests take their keys from, after it was tried once, so that missing keys are reported at the start.
func (c Config) keyring(client *http.Client) (*credentials.Credentials, error) {
	if c.Credentials == Anonymous {
		return credentials.NewStatic("", "", "", credentials.SignatureAnonymous), nil
	}
	var tried []error
	for _, source := range []struct {
		name     string
		provider credentials.Provider
	}{
		{Environment, c.static()},
		{File, &credentials.FileAWSCredentials{Filename: c.File, Profile: c.Profile}},
		{Role, &credentials.IAM{Client: &http.Client{Transport: client.Transport, Timeout: 10 * time.Second}, Endpoint: c.STS, Region: c.Region}},
	} {
		if c.Credentials != Auto && c.Credentials != source.name || source.name == Role && !c.mayHaveRole() {
			continue
		}
		if source.provider == nil {
			tried = append(tried, fmt.Errorf("%s: there is no key", source.name))
			continue
		}
		ring := credentials.New(source.provider)
		value, err := ring.GetWithContext(&credentials.CredContext{Client: client, Endpoint: c.Endpoint})
		if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
			err = errors.New("there is no key")
		}
		if err == nil {
			return ring, nil
		}
		tried = append(tried, fmt.Errorf("%s: %w", source.name, err))
	}
	return nil, fmt.Errorf("%w: set PUPIL_S3_ACCESS_KEY and PUPIL_S3_SECRET_KEY, or use a credentials file; for a public bucket, add ?credentials=none (tried: %w)", errKeys, errors.Join(tried...))
}

// mayHaveRole says whether a cloud may give keys to this machine, so that it is worth asking: not for a store of one's own, unless something says so.
func (c Config) mayHaveRole() bool {
	if c.Credentials == Role || c.STS != "" {
		return true
	}
	for _, name := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"} {
		if os.Getenv(name) != "" {
			return true
		}
	}
	u, err := url.Parse(c.Endpoint)
	return err == nil && s3utils.IsAmazonEndpoint(*u)
}

// static is the provider of the environment's keys, nil without them.
func (c Config) static() credentials.Provider {
	if c.AccessKey == "" || c.SecretKey == "" {
		return nil
	}
	return &credentials.Static{AccessKeyID: c.AccessKey, SecretAccessKey: string(c.SecretKey), SessionToken: string(c.Session), SignerType: credentials.SignatureV4}
}
