# The S3 server gets an address as Host, and so finds the bucket in the path alone, as the
# sidecar did, whatever names it has. Clients have to use path-style requests: others are
# refused if the sidecar's setting endpoints has the host name.
# Set `proxy: traefik` in the sidecar's settings.
#
# Traefik asks without the body, and without Content-Length: POST ?delete and browser forms
# are refused, and so are uploads of clients that sign Content-Length, such as
# aws-sdk-go-v2. The S3 server behind must not be reachable but through Traefik.
http:
  routers:
    s3:
      entryPoints: [s3]
      rule: "PathPrefix(`/`)"
      middlewares: [identity, doorward, address]
      service: s3
  middlewares:
    # CGI, WSGI and PHP read _ in a header's name as -, and PHP also a dot. An empty value
    # removes the field of the client. Without the first two, a connection could change its
    # protocol: nothing is asked about what comes through it then.
    identity:
      headers:
        customRequestHeaders:
          Upgrade: ""
          Connection: ""
          X-Auth_Principal: ""
          X_Auth-Principal: ""
          X_Auth_Principal: ""
          X-Auth.Principal: ""
          X_Auth.Principal: ""
          X.Auth-Principal: ""
          X.Auth_Principal: ""
          X.Auth.Principal: ""
          X-Auth_User: ""
          X_Auth-User: ""
          X_Auth_User: ""
          X-Auth.User: ""
          X_Auth.User: ""
          X.Auth-User: ""
          X.Auth_User: ""
          X.Auth.User: ""
          X-Auth_Account: ""
          X_Auth-Account: ""
          X_Auth_Account: ""
          X-Auth.Account: ""
          X_Auth.Account: ""
          X.Auth-Account: ""
          X.Auth_Account: ""
          X.Auth.Account: ""
    doorward:
      forwardAuth:
        address: http://127.0.0.1:8475/auth/traefik/path-style
        # In the place of what the client sent. Leave trustForwardHeader off.
        authResponseHeaders: [X-Auth-Principal, X-Auth-User, X-Auth-Account]
    address:
      headers:
        customRequestHeaders:
          Host: 127.0.0.1
  services:
    s3:
      loadBalancer:
        passHostHeader: true
        servers:
          - url: http://127.0.0.1:9000
