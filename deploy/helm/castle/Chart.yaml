apiVersion: v2
name: castle
description: A replicated spot exchange with a Binance-compatible API
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.31.0-0"
keywords: [exchange, trading, raft]
