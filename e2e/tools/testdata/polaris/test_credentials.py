"""PyIceberg with the credentials that the catalog at CATALOG issues for each table."""

import os
import uuid

import boto3
import pyarrow
import pytest
from botocore.exceptions import ClientError
from pyiceberg.catalog.rest import RestCatalog

DATA = pyarrow.table({"id": [1, 2, 3], "p": ["a b", "ü/+", None]})


def open_catalog(options):
    headers = {"header." + name: value for name, value in options.items()}
    return RestCatalog("lake", uri=os.environ["CATALOG"], **headers)


def make_client(table):
    properties = table.io.properties
    return boto3.client(
        "s3",
        endpoint_url=properties["s3.endpoint"],
        region_name=properties["client.region"],
        aws_access_key_id=properties["s3.access-key-id"],
        aws_secret_access_key=properties["s3.secret-access-key"],
        aws_session_token=properties["s3.session-token"],
    )


def split_url(url):
    return url.removeprefix("s3://").split("/", 1)


def assert_denied(call, **arguments):
    with pytest.raises(ClientError) as failure:
        call(**arguments)
    assert failure.value.response["ResponseMetadata"]["HTTPStatusCode"] == 403


def assert_confined(table, neighbor):
    s3 = make_client(table)
    bucket, own = split_url(table.location())
    _, foreign = split_url(neighbor.metadata_location)

    assert s3.list_objects_v2(Bucket=bucket, Prefix=own + "/")["Contents"]
    assert_denied(s3.list_objects_v2, Bucket=bucket, Prefix=own)
    assert_denied(s3.list_objects_v2, Bucket=bucket)
    assert_denied(s3.list_multipart_uploads, Bucket=bucket)
    for call in s3.get_object, s3.head_object, s3.put_object, s3.delete_object, s3.create_multipart_upload:
        assert_denied(call, Bucket=bucket, Key=foreign)
    assert_denied(s3.copy_object, Bucket=bucket, Key=own + "/copy", CopySource={"Bucket": bucket, "Key": foreign})
    deleted = s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": own + "/none"}, {"Key": foreign}]})
    assert [(error["Key"], error["Code"]) for error in deleted["Errors"]] == [(foreign, "AccessDenied")]


def use_table(name, options):
    catalog = open_catalog(options)
    namespace = uuid.uuid4().hex
    catalog.create_namespace(namespace)
    neighbor = catalog.create_table((namespace, "orders2"), DATA.schema)
    table = catalog.create_table((namespace, name), DATA.schema)
    with table.update_spec() as spec:
        spec.add_identity("p")
    table.append(DATA)
    table.delete("id = 1")
    assert_confined(table, neighbor)

    readable = open_catalog(options | {"Read-Only": "true"}).load_table((namespace, name))
    assert readable.scan().to_arrow().sort_by("id").to_pylist() == DATA.to_pylist()[1:]
    bucket, own = split_url(table.location())
    assert_denied(make_client(readable).put_object, Bucket=bucket, Key=own + "/new")


@pytest.mark.parametrize("name", ["orders", "ord*", "orders$", "${aws:username}", "größe", "sprzedaż", "订单"])
def test_a_credential_stays_in_its_table(name):
    use_table(name, {})


def test_an_external_id_needs_no_role():
    use_table("orders", {"External-Id": "polaris"})


def test_a_role_with_session_tags():
    use_table("orders", {"Role": "arn:aws:iam::000000000000:role/lake", "Tags": "principal"})
