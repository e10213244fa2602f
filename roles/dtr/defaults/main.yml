---
# Every variable is described in meta/argument_specs.yml.
dtr_version: ""
dtr_image: ""
dtr_https_port: 443
dtr_http_port: 80
dtr_options: []
dtr_storage: local
dtr_nfs_url: ""
dtr_volume: ""
dtr_volume_driver: volcontiv
dtr_volume_options: {}
dtr_storage_settings: {}
dtr_certificate_file: ""
dtr_key_file: ""
dtr_certificate_days: 1095
dtr_certificate_renew_days: 0
dtr_certificate_min_days: 30
dtr_remove_last: false
dtr_replica_id: ""
dtr_wait: 1800
dtr_start_wait: 600
dtr_verify_wait: 60
