# Run `tflint --recursive --config="$PWD/.tflint.hcl"`. These rules are a part of TFLint: nothing is downloaded.
plugin "terraform" {
  enabled = true
  preset  = "recommended"
}

rule "terraform_required_providers" {
  enabled = true
}

rule "terraform_unused_required_providers" {
  enabled = true
}
