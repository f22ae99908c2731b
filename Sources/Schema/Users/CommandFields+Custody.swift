// CommandFields+Custody: the audit fields of `CustodyCommand`.
//
// Invariant: the text is hashed into the audit log, so changing it requires a new behaviour version.
// Not here: action names (Engine's FundsState+Custody).

extension CommandFields {
  mutating func add(_ command: CustodyCommand) {
    switch command {
    case .reportPayment(let payment):
      add("id", payment.id)
      add("transaction", payment.transaction)
      if let output = payment.output { add("output", output) }
      add(optional: "replaces", payment.replaces)
    case .bookFee(let fee):
      add(.fees, fee.asset, fee.amount, fee.id)
      add("network", fee.network)
      add("transaction", fee.transaction)
    case .takeFeeAddress(let network): add("network", network)
    case .removeWallet(let asset, let network, let wallet):
      add(asset: asset)
      add("network", network)
      add("wallet", wallet)
    case .retireAddresses(let stock):
      add("network", stock.network)
      add("addresses", stock.addresses.isEmpty ? "all" : stock.addresses.joined(separator: ","))
    case .bind(let binding):
      add("person", binding.user.value)
      add("networks", binding.networks.isEmpty ? "none" : binding.networks.joined(separator: ","))
    case .reviewDeposit(let review):
      add("id", review.id)
      add(optional: "address", review.address)
      add(optional: "tag", review.tag)
      add(optional: "note", review.note)
    case .screen(let item, _, let reason):
      add("id", item.id)
      add(optional: "reason", reason)
    case .dismissFinding(let network, let id, let note):
      add("network", network)
      add("id", id)
      add(optional: "note", note)
    case .confirmRestore(let confirm):
      add("step", "\(confirm.step)")
      add(optional: "network", confirm.network)
      add(optional: "note", confirm.note)
    // The audit log does not record these commands.
    case .reportWallet, .reportFinding, .removeFinding, .holdLease: break
    }
  }

  /// Adds the network's settings that require `Behaviour.chainCustody`.
  package mutating func add(custodyTermsOf network: Network) {
    add("addressFormat", network.addressFormat)
    add("creditMax", network.creditMax, of: network.asset)
    add("networkFeeMax", network.networkFeeMax, of: network.asset)
    add("screening", network.isScreened)
  }
}
