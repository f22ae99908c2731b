// JournalCommands: back up and restore a connector's journal.
//
// Not here: the copies (JournalBackup).

import ArgumentParser
import Disk
import Glibc
import Support

extension BackupCommand {
  struct Journal: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "journal", abstract: "Save a copy of a connector's journal, and exit.",
      discussion: """
        The connector may keep running. A damaged journal is not saved, and an unchanged one is \
        not saved again. After a success, the command replaces the file FILE.saved, whose time \
        the connector reports as a metric. It needs no admin token.
        """)
    @OptionGroup var journal: JournalOptions
    @Option(help: ArgumentHelp("A folder or s3://BUCKET/FOLDER.", valueName: "destination"))
    var to: String
    @Option(
      help: "How long a copy is kept after a newer one is saved. Default: 30d.",
      transform: Period.parse)
    var keep = Period(seconds: 30 * 86_400)
    @OptionGroup var printing: OutputOptions

    func run() throws {
      let backup = JournalBackup(destination: try openFolderOrBucket(to), name: journal.name)
      let copy = try backup.save(journal.file)
      let address = DiskPath.join(to, copy.name)
      try replaceFile(journal.file + ".saved", with: (address + "\n").utf8)
      cleanUp("remove expired copies") {
        try backup.removeExpired(after: keep.seconds, now: time(nil))
      }
      printing.show(
        .object([.init("copy", .string(address)), .init("bytes", .number("\(copy.bytes)"))])
      ) {
        "the journal is saved as \(address)"
      }
    }
  }

  struct RestoreJournal: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "restore-journal",
      abstract: "Restore a connector's journal from its newest copy.",
      discussion: "FILE must not exist. Run 'excustody reconcile' before you start the connector.")
    @OptionGroup var journal: JournalOptions
    @Option(help: ArgumentHelp("A folder or s3://BUCKET/FOLDER.", valueName: "destination"))
    var from: String
    @Option(
      help: ArgumentHelp(
        "Ignore the copies from this time on, in UTC (2030-12-31T18:00) or with an offset. A date means the start of that day.",
        valueName: "time"))
    var before: String?
    @OptionGroup var printing: OutputOptions

    func run() throws {
      let end = try before.map { try CivilTime.Span("--before", $0).start } ?? .max
      guard try !LinuxDisk().exists(journal.file) else {
        throw CtlFailure("\(journal.file) exists; stop the connector, and move the file away")
      }
      let backup = JournalBackup(destination: try openFolderOrBucket(from), name: journal.name)
      let copies = try backup.copies()
      guard let copy = copies.last(where: { Int64($0.seconds) * 1_000_000 < end }) else {
        let oldest = copies.first.map {
          "before \(CivilTime.text(Int64($0.seconds) * 1_000_000)) UTC"
        }
        throw CtlFailure(
          "\(from) has no copy of the journal \(journal.name) \(oldest ?? "in its folder 'journals'")"
        )
      }
      try backup.restore(copy, to: journal.file)
      let address = DiskPath.join(from, copy.file.name)
      printing.show(
        .object([.init("copy", .string(address)), .init("bytes", .number("\(copy.file.bytes)"))])
      ) {
        "restored \(address): \(copy.file.bytes) bytes"
      }
    }
  }
}

/// A journal and the name of its copies.
struct JournalOptions: ParsableArguments {
  @Argument(help: "The journal file.") var file: String
  @Option(help: "The name under which the copies are stored. Each connector needs its own.")
  var name: String

  func validate() throws {
    guard name.wholeMatch(of: #/[A-Za-z0-9][A-Za-z0-9._-]{0,127}/#) != nil else {
      throw ValidationError("--name is '\(name)'; use only letters, digits, '-', '.' and '_'")
    }
  }
}
