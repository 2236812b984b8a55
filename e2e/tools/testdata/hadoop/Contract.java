import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.contract.AbstractBondedFSContract;

/** Describes S3A to Hadoop's contract tests. SETTINGS has the manual's properties. */
class Contract extends AbstractBondedFSContract {
  private static final String[] FEATURES = {
    "create-file-under-file-allowed",
    "create-visibility-delayed",
    "is-blobstore",
    "is-case-sensitive",
    "rejects-seek-past-eof",
    "rename-creates-dest-dirs",
    "rename-remove-dest-if-empty-dir",
    "supports-getfilestatus",
    "supports-seek",
    "supports-seek-on-closed-file",
    "supports-strict-exceptions",
    "supports-unbuffer",
    "test.root-tests-enabled",
    "vector-io-early-eof-check",
  };

  Contract(Configuration configuration) {
    super(configuration);
    for (String line : System.getenv("SETTINGS").split("\n")) {
      String[] property = line.split("=", 2);
      configuration.set(property[0], property[1]);
    }
    for (String feature : FEATURES) {
      configuration.setBoolean("fs.contract." + feature, true);
    }
    configuration.set("fs.contract.test.fs.s3a", "s3a://" + System.getenv("BUCKET") + "/");
    configuration.setInt("fs.contract.test.random-seek-count", 10);
    configuration.setInt("fs.s3a.retry.limit", 1);
    configuration.set("hadoop.tmp.dir", System.getProperty("user.dir"));
  }

  @Override
  public String getScheme() {
    return "s3a";
  }
}
