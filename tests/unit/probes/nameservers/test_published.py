from clusterspec.probes.nameservers import published
from clusterspec.probes.nameservers.published import Host, OwnershipRecord
from clusterspec.probes.nameservers.transfer import Record

TEXT = '"heritage=external-dns,external-dns/owner=us,external-dns/resource=ingress/shop/web"'


def txt(name: str, data: str = TEXT) -> Record:
    return Record(name, "TXT", 300, data)


def test_only_external_dns_txt_records_are_parsed_as_ownership_records() -> None:
    records = [
        txt("a-www.example."),
        txt("www.example."),
        txt("spf.example.", '"v=spf1 -all"'),
        txt("other.example.", '"heritage=terraform,external-dns/owner=us"'),
        Record("www.example.", "A", 300, "192.0.2.1"),
    ]
    assert published.ownership_records(records) == (
        OwnershipRecord("a-www.example.", "us", "ingress/shop/web"),
        OwnershipRecord("www.example.", "us", "ingress/shop/web"),
    )


def test_an_ownership_record_matches_its_host_with_or_without_the_type_prefix() -> None:
    record = OwnershipRecord("a-www.example.", "us", "ingress/shop/web")
    assert record.is_for("www.example")
    assert record.is_for("a-www.example")  # the plain form of a name that begins so
    assert not record.is_for("ww.example")
    assert str(record) == "a-www.example. belongs to us, for ingress/shop/web"


def test_an_ownership_record_must_match_both_the_hostname_and_the_ingress() -> None:
    host = Host("www.example", "shop", "web")
    assert host.owned_by(OwnershipRecord("a-www.example.", "us", "ingress/shop/web"))
    assert not host.owned_by(OwnershipRecord("a-www.example.", "us", "ingress/shop/other"))
    assert not host.owned_by(OwnershipRecord("a-ftp.example.", "us", "ingress/shop/web"))
    assert str(host) == "www.example of Ingress shop/web"
