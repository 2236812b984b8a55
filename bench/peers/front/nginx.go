package front

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Without a master process, the process that is measured does the work.
const nginxConfig = `daemon off;
master_process off;
{{if .Script}}load_module /usr/lib/nginx/modules/ngx_http_js_module.so;{{end}}
pid {{.File}}.pid;
error_log stderr;
events {}
http {
{{if .IsLogging}}
  log_format events escape=json '{"time":"$time_iso8601","id":"$request_id","source":"$remote_addr","method":"$request_method",'
    '"path":"$uri","status":$status,"received":$request_length,"sent":$body_bytes_sent,"seconds":$request_time,"agent":"$http_user_agent"}';
  access_log {{.File}}.events events buffer=64k flush=1s;
{{else}}
  access_log off;
{{end}}
{{if .Script}}
  js_import signing from {{.Script}};
  js_set $signed signing.authorize;
  map $http_x_amz_date $signing_keys {
    {{range $day, $keys := .Keys}}~^{{$day}} "{{$keys}}";{{end}}
  }
{{end}}
  client_body_temp_path {{.File}}.body;
  proxy_temp_path {{.File}}.proxy;
  fastcgi_temp_path {{.File}}.fastcgi;
  uwsgi_temp_path {{.File}}.uwsgi;
  scgi_temp_path {{.File}}.scgi;
  upstream s3 {
    server {{.Server}};
    keepalive 64;
    keepalive_requests 100000000;
  }
  server {
    listen {{.Plain}};
    listen {{.Secure}} ssl;
    ssl_certificate {{.PEMFile}};
    ssl_certificate_key {{.PEMFile}};
    ssl_protocols TLSv1.3;
    ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256;
    keepalive_requests 100000000;
    client_max_body_size 0;
    client_body_buffer_size 512k;
    location / {
{{if .Script}}
      if ($signed = "") { return 403; }
      proxy_set_header Authorization $signed;
{{end}}
      proxy_pass {{.Scheme}}://s3;
      proxy_ssl_protocols TLSv1.3;
      proxy_ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_buffering off;
      proxy_request_buffering off;
      proxy_buffer_size 512k;
      proxy_buffers 4 512k;
    }
  }
}
`

//go:embed signing.js
var signingScript []byte

// startNginx runs nginx that only forwards.
func (d *DataPath) startNginx(ctx context.Context, isLogging bool) (routePair, error) {
	return d.startPeer(ctx, Nginx, nginxConfig, peerSettings{IsLogging: isLogging}, "/usr/sbin/nginx", "-c")
}

// startSigningNginx runs nginx that verifies the root user's signature, and signs with the server's key.
func (d *DataPath) startSigningNginx(ctx context.Context, isLogging bool) (routePair, error) {
	settings := peerSettings{IsLogging: isLogging, Script: filepath.Join(d.dir, "signing.js"), Keys: map[string]string{}}
	for days := range 2 { // a run can pass midnight
		day := time.Now().UTC().AddDate(0, 0, days).Format("20060102")
		settings.Keys[day] = fmt.Sprintf("%x %x", deriveKey(d.Root.Secret, day), deriveKey(backend.Secret, day))
	}
	if err := os.WriteFile(settings.Script, signingScript, 0o600); err != nil {
		return routePair{}, err
	}
	return d.startPeer(ctx, SigningNginx, nginxConfig, settings, "/usr/sbin/nginx", "-c")
}

// deriveKey returns the SigV4 signing key of a day. The gateway caches these keys too.
func deriveKey(secret, day string) []byte {
	key := []byte("AWS4" + secret)
	for _, part := range []string{day, "us-east-1", "s3", "aws4_request"} {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return key
}
