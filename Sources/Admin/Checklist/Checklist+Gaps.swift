// Checklist+Gaps: words the gaps that nodes report about their own settings.
//
// Not here: finding them (Node's ClusterStatistics).

import Replica
import Schema

extension Checklist {
  mutating func add(_ gap: NodeStatusReport.Gap, on nodes: String) {
    let tls =
      "Set `tls-certificate` and `tls-key`, or an https `public-url` behind a load balancer with TLS."
    switch gap {
    case .plainHTTP:
      add(
        .danger, .tls, "Other machines can reach \(nodes) without TLS, so logins are disabled.", tls
      )
    case .plainAdmin:
      add(
        .danger, .tls,
        "Other machines can reach the admin port of \(nodes) without TLS. From behaviour version \(Behaviour.adminTLS), it rejects their tokens.",
        "Set `admin-tls-certificate` and `admin-tls-key`, give the clients https URLs, and replace the tokens that they have sent."
      )
    case .loopbackOnly:
      add(.warning, .tls, "Only local clients can reach \(nodes), without TLS.", tls)
    case .certificateExpired:
      add(
        .danger, .tls, "A certificate in the chain of \(nodes) has expired.",
        "Replace the certificate and key that `exctl health` names.")
    case .certificateRefused:
      add(
        .danger, .tls, "The TLS files of \(nodes) hold a chain or key that clients cannot use.",
        "Follow the warning in `exctl health`.")
    case .certificateExpiring:
      add(
        .warning, .tls, "A certificate in the chain of \(nodes) expires within 14 days.",
        "Renew the certificate that `exctl health` names.")
    case .weakSecret:
      add(
        .danger, .nodes, "The cluster secret of \(nodes) is missing or may be a comment.",
        "Follow the fault in `exctl health`.")
    case .noTrustedProxy, .untrustedProxy, .flawedProxy, .unstatedProxyProtocol, .allProxiesTrusted:
      add(proxyGap: gap, on: nodes)
    case .noMail:
      add(
        .danger, .mail,
        "No mail server is set on \(nodes), so customers are not warned of logins or withdrawals.",
        "Set `mail-url`, `mail-from` and `public-url`.")
    case .mailFailing:
      add(
        .danger, .mail, "The last email from \(nodes) could not be sent.",
        "Run `exctl mail test ADDRESS` against each such node.")
    case .mailDeferred:
      add(
        .warning, .mail, "The mail server has deferred emails that still wait on \(nodes).",
        "Read its replies in the log of each such node.")
    case .mailQuotaExhausted:
      add(
        .warning, .mail, "A share of `mail-quota` is used up, so some emails wait or are refused.",
        "See `castle_mail_quota_exhausted`. Raise `mail-quota` if your provider allows more.")
    case .noScreening:
      add(
        .danger, .networks,
        "A network is screened, but no screening endpoint is set on \(nodes), so its transfers are held.",
        "Set `screening-url`, or switch the network's `screening` off.")
    case .backupDamaged:
      add(
        .danger, .backups, "A file of the backup is lost or corrupt.",
        "Follow the warning in `exctl health`.")
    }
  }

  private mutating func add(proxyGap gap: NodeStatusReport.Gap, on nodes: String) {
    let proxies = "List your load balancers, and nothing else, in `trusted-proxies`."
    switch gap {
    case .noTrustedProxy:
      add(
        .warning, .proxies,
        "A proxy terminates TLS for \(nodes), so all customers may share its address.", proxies)
    case .untrustedProxy:
      add(
        .danger, .proxies,
        "An untrusted proxy sends requests to \(nodes); one customer can get all banned.", proxies)
    case .flawedProxy:
      add(
        .danger, .proxies, "A trusted proxy of \(nodes) does not forward its clients' addresses.",
        "Follow the fault in `exctl health`.")
    case .unstatedProxyProtocol:
      add(
        .danger, .proxies,
        "A proxy sends the PROXY protocol to a port of \(nodes) that does not expect it.",
        "Name that port in `proxy-protocol-ports`, and reload the nodes.")
    case .allProxiesTrusted:
      add(
        .danger, .proxies,
        "Any client of \(nodes) can claim any address, which defeats IP allowlists.", proxies)
    default: break
    }
  }
}
