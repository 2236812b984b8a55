package org.apache.polaris.core.admin.model;

// polaris-core takes the defaults of two unrelated settings from these names. They replace polaris-api-management-model.

class StorageConfigInfo {
  public enum StorageTypeEnum { S3, GCS, AZURE, FILE }
}

class AuthenticationParameters {
  public enum AuthenticationTypeEnum { OAUTH, BEARER, SIGV4, IMPLICIT, GCP }
}
