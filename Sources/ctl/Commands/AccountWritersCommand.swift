// AccountWritersCommand: lists the accounts that write the most.

import ArgumentParser
import Support

extension AccountCommand {
  struct Writers: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "writers", abstract: "List the accounts that write the most history.",
      discussion: """
        Counts each account's events in the current hour and the previous one, or since the node \
        started. To slow an account down, use `exctl account limits`.
        """)
    @Option(help: "The number of accounts, from 1 to 100.") var limit = 20
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("reports/writers?limit=\(limit)")) { response in
        var table = Table("ID", "NAME", "EVENTS", "SINCE")
        for writer in response["writers"]?.elements ?? [] {
          table.add(
            writer.cell("accountId"), writer.cell("name"), writer.cell("events"),
            response.time("since"))
        }
        return table.text
      }
    }
  }
}
