import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import java.net.URI;
import java.util.Random;
import java.util.concurrent.CompletionException;
import org.junit.After;
import org.junit.Test;
import software.amazon.awssdk.core.async.AsyncRequestBody;
import software.amazon.awssdk.core.async.AsyncResponseTransformer;
import software.amazon.awssdk.services.s3.S3AsyncClient;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The CRT client of the SDK for Java, with the values of the printed .env file. */
public class Transfers {
  private final String key = System.getenv("FOLDER") + "Zürich a+b=100%.bin";
  private final S3AsyncClient s3 = S3AsyncClient.crtBuilder()
      .endpointOverride(URI.create(System.getenv("AWS_ENDPOINT_URL_S3")))
      .forcePathStyle(true)
      .targetThroughputInGbps(1.0)
      .retryConfiguration(retries -> retries.numRetries(1))
      .build();

  @After
  public void closeClient() {
    s3.close();
  }

  @Test
  public void objectsOfEachSizeAreReadBack() {
    String bucket = System.getenv("BUCKET");
    for (int size : new int[] {0, 100, 17_000_001}) {
      byte[] content = upload(bucket, size);
      var stored = s3.getObject(request -> request.bucket(bucket).key(key), AsyncResponseTransformer.toBytes());
      assertArrayEquals(content, stored.join().asByteArray());
    }
  }

  /** The client sends Expect: 100-continue, but does not wait. Its body races with the response, hence the repetition. */
  @Test
  public void aDeniedUploadReportsTheDenial() {
    for (int i = 0; i < 10; i++) {
      var failure = assertThrows(CompletionException.class, () -> upload("payroll", 8_000_000));
      if (!(failure.getCause() instanceof S3Exception denial)) {
        throw failure;
      }
      assertEquals(403, denial.statusCode());
    }
  }

  private byte[] upload(String bucket, int size) {
    byte[] content = new byte[size];
    new Random(size).nextBytes(content);
    s3.putObject(request -> request.bucket(bucket).key(key), AsyncRequestBody.fromBytes(content)).join();
    return content;
  }
}
