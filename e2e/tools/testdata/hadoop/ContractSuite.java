import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.contract.*;
import org.junit.experimental.runners.Enclosed;
import org.junit.runner.RunWith;

/** Hadoop's contract tests for file systems. They empty the bucket. */
@RunWith(Enclosed.class)
public class ContractSuite {
  public static class BulkDelete extends AbstractContractBulkDeleteTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class ContentSummary extends AbstractContractContentSummaryTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Create extends AbstractContractCreateTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Delete extends AbstractContractDeleteTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Etag extends AbstractContractEtagTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class GetFileStatus extends AbstractContractGetFileStatusTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Mkdir extends AbstractContractMkdirTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Open extends AbstractContractOpenTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Rename extends AbstractContractRenameTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class RootDirectory extends AbstractContractRootDirectoryTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class Seek extends AbstractContractSeekTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }
  }

  public static class MultipartUploader extends AbstractContractMultipartUploaderTest {
    protected Contract createContract(Configuration configuration) {
      return new Contract(configuration);
    }

    protected int partSizeInBytes() {
      return 5 << 20;
    }

    protected int getTestPayloadCount() {
      return 2;
    }

    protected boolean finalizeConsumesUploadIdImmediately() {
      return false;
    }

    protected boolean supportsConcurrentUploadsToSamePath() {
      return true;
    }
  }
}
