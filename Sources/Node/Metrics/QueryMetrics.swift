// Counts the queries that the publisher has delayed or rejected to share its time.
//
// Not here: deciding on them (FairQueue).

/// The counters of the publisher's backlog. Thread-safe.
struct QueryMetrics: Sendable {
  let delayed = Counter()
  let shed = Counter()

  var text: String {
    [
      ("delayed", "Queries that let a later one of another client go first.", delayed),
      ("shed", "Queries rejected because too many were waiting.", shed),
    ].map { kind, help, counter in
      let name = "castle_queries_\(kind)_total"
      return "# HELP \(name) \(help)\n# TYPE \(name) counter\n\(name) \(counter.current)\n"
    }.joined()
  }
}
