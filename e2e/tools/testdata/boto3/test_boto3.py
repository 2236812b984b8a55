"""boto3, with the printed code (SETTINGS) and with the printed ~/.aws/config (CONFIG)."""

import io
import os
import urllib.request

import boto3
import pytest


@pytest.fixture(params=["code", "config"])
def s3(request, tmp_path, monkeypatch):
    if request.param == "code":
        variables = {}
        exec(os.environ["SETTINGS"], variables)
        return variables["s3"]
    config = tmp_path / "config"
    config.write_text(os.environ["CONFIG"])
    monkeypatch.setenv("AWS_CONFIG_FILE", str(config))
    return boto3.Session().client("s3")


def list_keys(s3, bucket, folder):
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=folder + "/", MaxKeys=3)
    return [item["Key"] for page in pages for item in page.get("Contents", [])]


def test_files_are_uploaded_copied_and_deleted(s3, bucket, folder, samples):
    for name, content in samples.items():
        s3.upload_fileobj(io.BytesIO(content), bucket, f"{folder}/a/{name}")
        s3.copy({"Bucket": bucket, "Key": f"{folder}/a/{name}"}, bucket, f"{folder}/b/{name}")
        copy = io.BytesIO()
        s3.download_fileobj(bucket, f"{folder}/b/{name}", copy)
        assert copy.getvalue() == content

    keys = list_keys(s3, bucket, folder)
    assert keys == sorted(f"{folder}/{side}/{name}" for side in "ab" for name in samples)
    s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": key} for key in keys]})
    assert list_keys(s3, bucket, folder) == []


def test_presigned_urls_work(s3, bucket, folder):
    place = {"Bucket": bucket, "Key": folder + "/Zürich a+b.png"}
    url = s3.generate_presigned_url("put_object", place)
    urllib.request.urlopen(urllib.request.Request(url, b"picture", {"Content-Type": "image/png"}, method="PUT"))
    assert urllib.request.urlopen(s3.generate_presigned_url("get_object", place)).read() == b"picture"


@pytest.mark.parametrize("s3", ["code"], indirect=True)
def test_multipart_uploads_are_listed(s3, bucket, folder):
    started = s3.create_multipart_upload(Bucket=bucket, Key=folder + "/large")
    listed = s3.list_multipart_uploads(Bucket=bucket, Prefix=folder + "/")
    assert [upload["UploadId"] for upload in listed["Uploads"]] == [started["UploadId"]]
