import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.services.s3.AmazonS3ClientBuilder;

/** Uploads the key in the first argument with the default credentials of the SDK for Java 1. */
void main(String[] args) {
    var endpoint = new EndpointConfiguration(System.getenv("AWS_ENDPOINT_URL"), "us-east-1");
    var client = AmazonS3ClientBuilder.standard().withEndpointConfiguration(endpoint).enablePathStyleAccess().build();
    client.putObject("photos", args[0], "checkpoint");
}
