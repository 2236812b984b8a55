package fileserver

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"strconv"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3api"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"

	"github.com/doorward/doorward/fileserver/internal/download"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

const (
	defaultKeepAlive = 10 * time.Second
	maxRequests      = 4096
	// writeBufferSize lets an object that is too small for sendfile leave in one write with its headers.
	writeBufferSize = 12 << 10
)

// newHTTPServer avoids package embedgw, which links versitygw's IAM services, web servers and event senders.
func newHTTPServer(files Backend, config Config) (*s3api.S3ApiServer, error) {
	if config.AccessKey == "" || config.Secret == "" {
		return nil, errors.New("the server needs an access key and a secret")
	}
	mode, err := strconv.ParseUint(cmp.Or(config.SocketMode, "0600"), 8, 32)
	if err != nil {
		return nil, fmt.Errorf("the mode of the socket: %w", err)
	}
	root := middlewares.RootUserConfig{Access: config.AccessKey, Secret: config.Secret}
	users := auth.NewIAMServiceSingle(auth.Account{Access: root.Access, Secret: root.Secret, Role: auth.RoleAdmin})
	server, err := s3api.New(s3Responses{files}, root, "us-east-1", users, nil, nil, nil, nil,
		s3api.WithSocketPerm(fs.FileMode(mode)),
		s3api.WithKeepAlive(),
		s3api.WithQuiet(),
		s3api.WithConcurrencyLimiter(maxRequests, maxRequests),
		s3api.WithMpMaxParts(multipart.MaxParts),
		s3api.WithMiddleware("/", drainRejectedBody),
		s3api.WithMiddleware("/", omitEmptyRule),
		s3api.WithMiddleware("/", rejectUnless(checkQueryIDs)),
		s3api.WithMiddleware("/", rejectUnless(files.CheckRequest)),
		s3api.WithMiddleware("/", keepClientWaiting(cmp.Or(config.KeepAlive, defaultKeepAlive))),
	)
	if err != nil {
		return nil, err
	}
	return server, configureFiber(server)
}

// configureFiber changes defaults of the HTTP framework, for which versitygw has no options. The strings of a request become
// copies, so that a backend can retain them: by default, they point into buffers that the next request overwrites. And a body with
// the content type of a form is not parsed, because it can be an object.
func configureFiber(server *s3api.S3ApiServer) error {
	field := reflect.ValueOf(server).Elem().FieldByName("app")
	if !field.IsValid() || field.Type() != reflect.TypeFor[*fiber.App]() {
		return errors.New("this version of versitygw does not have the expected HTTP server")
	}
	routes := (*fiber.App)(field.UnsafePointer())
	config := routes.Config()
	config.Immutable = true
	copying := fiber.New(config)
	copying.Use(routes)
	handle := copying.Handler()
	routes.Server().Handler = func(request *fasthttp.RequestCtx) {
		handle(request)
		download.EnableSendfile(request)
	}
	routes.Server().DisablePreParseMultipartForm = true
	routes.Server().WriteBufferSize = writeBufferSize
	return nil
}

// rejectUnless returns a middleware that responds with the error of a check.
func rejectUnless(check func(fiber.Ctx) error) fiber.Handler {
	return func(c fiber.Ctx) error {
		err := check(c)
		if err == nil {
			return c.Next()
		}
		rejected, ok := err.(s3err.APIError)
		if !ok {
			return err
		}
		c.Response().Header.SetContentType(fiber.MIMEApplicationXML)
		return c.Status(rejected.StatusCode()).Send(rejected.XMLBody(utils.EnsureRequestIDs(c)))
	}
}
