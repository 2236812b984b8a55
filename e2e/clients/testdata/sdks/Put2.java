import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Uploads the key in the first argument with the default credentials of the SDK for Java 2. */
void main(String[] args) {
    var endpoint = URI.create(System.getenv("AWS_ENDPOINT_URL"));
    try (var client = S3Client.builder().endpointOverride(endpoint).forcePathStyle(true).build()) {
        client.putObject(request -> request.bucket("photos").key(args[0]), RequestBody.fromString("checkpoint"));
    }
}
