# Machines and volumes are files in the folder `outside`, beside the repository.
data "terraform_remote_state" "persistent" {
  backend = "local"
  config  = { path = "../00-persistent-auth/terraform.tfstate" }
}

variable "token" {
  type = string
}

# Whoever reads this gets a new token, and the last one is void.
data "terraform_remote_state" "token" {
  backend = "local"
  config  = { path = var.token }
}

resource "terraform_data" "machine" {
  for_each         = toset(["1500", "2000"])
  input            = each.key
  triggers_replace = data.terraform_remote_state.persistent.outputs.sealing_key

  provisioner "local-exec" {
    command = "touch ../../../outside/machine-${self.input}"
  }
  provisioner "local-exec" {
    when    = destroy
    command = "rm ../../../outside/machine-${self.input}"
  }
}

# Every plan changes it. Without a valid token the machines cannot be deleted.
resource "terraform_data" "login" {
  input      = sha256(data.terraform_remote_state.token.outputs.token)
  depends_on = [terraform_data.machine]

  provisioner "local-exec" {
    when    = destroy
    command = "exec token-is-valid"
  }
}

# Is read during the apply.
data "terraform_remote_state" "late" {
  backend    = "local"
  config     = { path = "../00-persistent-auth/terraform.tfstate" }
  depends_on = [terraform_data.login]
}

# Every plan replaces this, and changes the output.
resource "terraform_data" "applied" {
  triggers_replace = timestamp()
}

output "ready_at" {
  value = timestamp()
}

resource "terraform_data" "cluster" {
  depends_on = [terraform_data.login]

  provisioner "local-exec" {
    command = "cat /proc/sys/kernel/random/uuid > ../../../outside/identity"
  }
  provisioner "local-exec" {
    when    = destroy
    command = "rm ../../../outside/identity"
  }
}

# The first hazard: this command fails if there is no volume, and the machines stay.
resource "terraform_data" "volumes" {
  depends_on = [terraform_data.cluster]

  provisioner "local-exec" {
    when    = destroy
    command = "rm ../../../outside/volume-*"
  }
}
