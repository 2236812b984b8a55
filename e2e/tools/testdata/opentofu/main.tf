# The test adds the provider and the backend from the manual.
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
}

variable "stage" { type = number } # 2 changes and renames most resources of 1

locals {
  tags = var.stage == 1 ? { owner = "Platform Team", empty = "" } : { owner = "Équipe données" }
}

output "environment" {
  value     = "AWS_ACCESS_KEY_ID=${aws_iam_access_key.app.id} AWS_SECRET_ACCESS_KEY=${aws_iam_access_key.app.secret}"
  sensitive = true
}
