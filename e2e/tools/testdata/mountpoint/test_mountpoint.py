"""Mountpoint's client, as AWS's connector for PyTorch packages it, with the values of the printed .env file."""

import os

import pytest
from s3torchconnectorclient._mountpoint_s3_client import MountpointS3Client, S3Exception


@pytest.fixture
def client():
    endpoint = os.environ["AWS_ENDPOINT_URL_S3"]
    return MountpointS3Client(os.environ["AWS_REGION"], endpoint=endpoint, force_path_style=True, throughput_target_gbps=1)


def upload(client, bucket, key, content):
    stream = client.put_object(bucket, key)
    stream.write(content)
    stream.close()


def test_files_are_written_read_and_listed(client, bucket, folder, samples):
    files = {f"{folder}/{name}": content for name, content in samples.items()}
    for key, content in files.items():
        upload(client, bucket, key, content)
        assert client.head_object(bucket, key).size == len(content)
        assert b"".join(client.get_object(bucket, key)) == content
    pages = client.list_objects(bucket, folder + "/", max_keys=3)
    assert [info.key for page in pages for info in page.object_info] == sorted(files)


def test_a_file_is_copied_and_deleted(client, bucket, folder):
    upload(client, bucket, folder + "/a", b"weights")
    client.copy_object(bucket, folder + "/a", bucket, folder + "/b")
    client.delete_object(bucket, folder + "/a")
    assert b"".join(client.get_object(bucket, folder + "/b")) == b"weights"
    with pytest.raises(S3Exception, match="not found"):
        client.head_object(bucket, folder + "/a")
