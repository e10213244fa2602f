---
distribution_packages: [docker-registry, apache2-utils, curl, openssl]
distribution_version_package: docker-registry
distribution_edition_variable: dtr_storage
distribution_editions:
  nfs: {packages: [docker-registry, apache2-utils, curl, openssl, nfs-common], version_package: docker-registry}
