# A key for each machine, by which it joins the tailnet. A data source would create one in every plan.

terraform {
  required_version = ">= 1.9"
}

variable "machines" {
  description = "The id of each machine, by its name. A machine with another id gets another key."
  type        = map(string)
}

variable "headscale" {
  description = "The command that runs Headscale's command line, such as `ssh root@vps headscale`."
  type        = string
}

variable "user" {
  description = "The id of the user to whom the machines belong."
  type        = number
}

resource "terraform_data" "key" {
  for_each         = var.machines
  triggers_replace = each.value

  provisioner "local-exec" {
    environment = { HEADSCALE = var.headscale, MACHINE = each.key, OWNER = var.user }
    command     = <<-END
      umask 077
      mkdir -p keys
      $HEADSCALE preauthkeys create --user "$OWNER" --expiration 1h >"keys/$MACHINE"
    END
  }
}
