# A minimal Prometheus configuration for a three-node cluster, with the alert rules in this directory.
rule_files: [castle.rules.yaml]
scrape_configs:
  - job_name: castle
    scrape_interval: 15s
    # If the nodes use TLS:
    # scheme: https
    # tls_config: {ca_file: /etc/castle/issuer.pem}
    static_configs:
      - targets: ["10.71.0.11:7081", "10.71.1.12:7081", "10.71.2.13:7081"]
  # Each excustody process, at its metrics-listen address:
  # - job_name: castle-custody
  #   static_configs:
  #     - targets: ["10.71.0.20:7089"]
