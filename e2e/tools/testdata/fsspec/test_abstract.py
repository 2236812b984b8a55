"""fsspec's own tests for file systems, with s3fs and the printed ~/.aws/config."""

import pytest
import s3fs
from fsspec.tests import abstract


class TestS3(
    abstract.AbstractCopyTests,
    abstract.AbstractGetTests,
    abstract.AbstractPutTests,
    abstract.AbstractOpenTests,
    abstract.AbstractPipeTests,
    abstract.AbstractFixtures,
):
    @pytest.fixture
    def fs(self):
        return s3fs.S3FileSystem()

    @pytest.fixture
    def fs_path(self, bucket, folder):
        return f"{bucket}/{folder}"

    @pytest.fixture
    def supports_empty_directories(self):
        return False
