"""pyarrow and pandas, configured by the printed .env file."""

import pandas
import pyarrow.fs
import pytest

CITIES = ["New York", "a+b", "k=v", "100%", "Zürich", "x/y"]
FRAME = pandas.DataFrame({"id": range(60), "city": CITIES * 10})


@pytest.fixture
def fs(home):
    filesystem, _ = pyarrow.fs.FileSystem.from_uri("s3://" + home)
    return filesystem


def read_rows(path):
    return pandas.read_parquet("s3://" + path).sort_values("id").values.tolist()


# This test comes first, because it reads every file of the folder.
def test_pandas_reads_the_granted_folder(home):
    FRAME.to_parquet(f"s3://{home}/a.parquet")
    assert read_rows(home) == FRAME.values.tolist()


def test_pandas_replaces_partitions(path):
    for frame in FRAME, FRAME.head(12):
        frame.to_parquet("s3://" + path, partition_cols=["city"], existing_data_behavior="delete_matching")
        assert read_rows(path) == frame.values.tolist()


def test_files_are_written_moved_and_deleted(fs, path, samples):
    for name, content in samples.items():
        with fs.open_output_stream(f"{path}/in/{name}") as stream:
            stream.write(content)
        fs.move(f"{path}/in/{name}", f"{path}/out/{name}")
        assert fs.open_input_file(f"{path}/out/{name}").read() == content

    everything = pyarrow.fs.FileSelector(path, recursive=True)
    assert {info.base_name for info in fs.get_file_info(everything)} == {*samples, "in", "out"}
    fs.delete_dir_contents(path)
    assert fs.get_file_info(pyarrow.fs.FileSelector(path)) == []


# This test comes last, because the harness waits until its request is listed as denied.
def test_another_bucket_is_denied(fs):
    with pytest.raises(OSError, match="ACCESS_DENIED"):
        fs.open_input_file("payroll/a.parquet")
