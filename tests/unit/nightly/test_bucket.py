"""The objects of a bucket form a site whose links work, although repeated runs get only a short page."""

from dataclasses import replace
from types import SimpleNamespace

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.nightly import bucket
from clusterspec.reports.record.attachments import AttachmentWriter
from tests.unit.reports.links import find_broken_links
from tests.unit.reports.saved import Saved


def test_every_link_in_a_bucket_works_and_a_schedule_updates_the_status(tmp_path, monkeypatch):
    saved, site = Saved(tmp_path / "out"), Saved(tmp_path / "bucket/home")

    def store_objects(_config, _bucket, objects):
        for name, content in objects.items():
            (tmp_path / "bucket" / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / "bucket" / name).write_bytes(content)

    def run_and_upload(result, schedule=""):
        out = saved.out / "schedules" / schedule if schedule else saved.out
        made = saved.add(result, schedule=schedule, minutes=1)
        log = AttachmentWriter(out / "runs" / made.id, Redactor()).attach("a", "log", "line\n" * 1000)
        saved.add(replace(made.scenarios[0], attachments=(log,)), schedule=schedule, minutes=1, id=made.id)
        inventory = SimpleNamespace(
            cluster=SimpleNamespace(name="home"), nightly=SimpleNamespace(bucket="reports")
        )
        assert [
            *bucket.upload_reports(SimpleNamespace(inventory=inventory, out=out, schedule=schedule), made.id)
        ] == []
        assert find_broken_links(site.out) == []
        return len([file for file in site.out.glob(f"**/{made.id}/**/*") if file.is_file()])

    monkeypatch.setattr(bucket, "_upload_objects", store_objects)
    assert [run_and_upload("a"), run_and_upload("a"), run_and_upload("a", "journeys")] == [7, 1, 7]
    assert len(site.list_green_pages()) == 3
    assert [run_and_upload("a:fail", "journeys"), run_and_upload("a:fail", "journeys")] == [7, 1]
    assert site.list_green_pages() == []
