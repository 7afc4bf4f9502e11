"""Terraform's files."""

from pathlib import Path

from clusterspec.bootstrap.repository.reading.hcl import all_blocks
from clusterspec.bootstrap.repository.values import Expression
from tests.unit.bootstrap.repository.made import repository

MAIN = """
variable "count" { default = 3 }
variable "given" { default = "default" }
variable "asked" {}
locals {
  name  = "web-${var.given}"
  table = { a = { b = [1, 2] } }
}
resource "thing" "one" {
  count   = var.count
  name    = local.name
  inner   = local.table.a.b[1]
  unknown = module.other.value
  mixed   = "x-${module.other.value}"
  choice  = var.count == 3 ? 1 : 2
  config  = yamlencode({ machine = { network = { interfaces = [{ interface = "eth0" }] } } })
  merged  = merge({ a = 1 }, { b = -2 })
  text    = <<-EOT
    first
      second $${HOME}
  EOT
  nested {
    deep = true
  }
}
module "child" {
  source = "./child"
  asked  = "from-${local.name}"
}
"""


def test_hcl_expressions_are_evaluated_with_tfvars_and_module_inputs(tmp_path: Path) -> None:
    read = repository(
        tmp_path,
        {
            "tf/main.tf": MAIN,
            "tf/terraform.tfvars": 'given = "tfvars"\n',
            "tf/child/main.tf": 'variable "asked" {}\nresource "thing" "two" { name = var.asked }\n',
        },
    )
    assert not read.unread
    blocks = {str(each): each for each in all_blocks(read.blocks)}
    body = blocks["resource.thing.one"].body
    assert body["count"] == 3
    assert body["name"] == "web-tfvars"
    assert body["inner"] == 2
    assert body["unknown"] == "module.other.value"
    assert isinstance(body["unknown"], Expression)
    assert isinstance(body["mixed"], Expression)
    assert isinstance(body["choice"], Expression)
    assert body["config"]["machine"]["network"]["interfaces"][0]["interface"] == "eth0"
    assert body["merged"] == {"a": 1, "b": -2}
    assert body["text"] == "first\n  second ${HOME}\n"
    assert not isinstance(body["text"], Expression)
    assert blocks["resource.thing.one"].inner("nested")[0].body == {"deep": True}
    assert str(blocks["resource.thing.one"].at("name")) == "tf/main.tf:10"
    assert blocks["resource.thing.two"].body["name"] == "from-web-tfvars"


def test_a_circular_reference_stays_an_unevaluated_expression(tmp_path: Path) -> None:
    read = repository(tmp_path, {"main.tf": 'locals { a = local.b\n b = local.a }\nx "y" { z = local.a }\n'})
    assert isinstance(read.blocks[1].body["z"], Expression)


def test_a_file_with_a_syntax_error_is_reported_as_unread_with_the_line_number(tmp_path: Path) -> None:
    read = repository(tmp_path, {"main.tf": 'good "one" { a = 1 }\n\nbad { = }\n'})
    (unread,) = read.unread
    assert (unread.kind, str(unread.place)) == ("hcl", "main.tf:3")
    assert read.blocks[0].body == {"a": 1}
