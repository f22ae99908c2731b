// KafkaPartition: reads the end of one Kafka partition and appends messages to it.
//
// Invariant: messages arrive in order and without gaps. If one cannot be delivered, no later one
// is.
// Not here: message contents and concurrent writers (EventTopic).

import Glibc
import Remote

/// Partition 0 of a topic.
final class KafkaPartition {
  /// The results of librdkafka's callbacks, which run on the calling thread.
  private final class Reports {
    var delivered = 0
    /// The offset of the newest message that a broker acknowledged.
    var offset: Int64 = -1
    var error: Int32 = 0
    /// The latest connection or broker error.
    var brokerError = ""
  }

  /// Brokers are considered down after this many seconds without progress.
  private static let timeoutSeconds = 20.0
  private static let partition: Int32 = 0
  /// librdkafka's codes for permanent errors, and for a topic that is not known yet.
  private static let permanentErrors: Set<Int32> = [10, 17, 29, 30, 31, 58]
  private static let unknown: Set<Int32> = [3, -188, -190]

  private let library: KafkaLibrary
  private let brokers: String
  private let name: String
  private let properties: [(name: String, value: String)]
  private let reports = Reports()
  private var client: OpaquePointer?
  private var topic: OpaquePointer?

  init(
    brokers: String, topic name: String, properties: [(name: String, value: String)]
  ) throws(CtlFailure) {
    library = try KafkaLibrary()
    (self.brokers, self.name, self.properties) = (brokers, name, properties)
    client = try open(KafkaLibrary.producer)
    topic = try openTopic(client)
  }

  deinit {
    if let topic { library.topicDestroy(topic) }
    if let client { library.destroy(client) }
  }

  private func open(_ kind: Int32) throws(CtlFailure) -> OpaquePointer {
    let settings = library.confNew()
    var reason = [CChar](repeating: 0, count: 512)
    // The delivery guarantees come last, so that the properties file cannot override them.
    let all =
      [("log_level", "0")] + properties + [
        ("bootstrap.servers", brokers), ("enable.idempotence", "true"),
        ("enable.gapless.guarantee", "true"),
        // A message that expired before this exporter gives up would leave a gap.
        ("message.timeout.ms", "300000"),
      ]
    for (name, value) in all
    where library.confSet(settings, name, value, &reason, reason.count) != 0 {
      throw CtlFailure("Kafka: \(Self.string(reason))")
    }
    library.confSetOpaque(settings, Unmanaged.passUnretained(reports).toOpaque())
    library.confSetDeliveryCallback(settings) { _, message, opaque in
      guard let message = message?.load(as: KafkaMessage.self), let opaque else { return }
      let reports = Unmanaged<Reports>.fromOpaque(opaque).takeUnretainedValue()
      reports.delivered += 1
      if message.error != 0, reports.error == 0 { reports.error = message.error }
      if message.error == 0 { reports.offset = message.offset }
    }
    library.confSetErrorCallback(settings) { _, _, reason, opaque in
      guard let reason, let opaque else { return }
      Unmanaged<Reports>.fromOpaque(opaque).takeUnretainedValue().brokerError = String(
        cString: reason)
    }
    guard let client = library.new(kind, settings, &reason, reason.count) else {
      throw CtlFailure("Kafka: \(Self.string(reason))")
    }
    return client
  }

  private func openTopic(_ client: OpaquePointer?) throws(CtlFailure) -> OpaquePointer {
    guard let topic = library.topicNew(client, name, nil) else {
      throw CtlFailure(
        "topic \(name): \(library.errorText(library.lastError())); check its name and --kafka-properties"
      )
    }
    return topic
  }

  private static func string(_ text: [CChar]) -> String {
    String(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }

  private func failure(_ error: Int32) -> CtlFailure {
    let reason = reports.brokerError.isEmpty ? "" : " (\(reports.brokerError))"
    return CtlFailure(
      "topic \(name): \(library.errorText(error))\(reason)",
      isTransient: !Self.permanentErrors.contains(error))
  }

  // MARK: Reading

  /// Returns the offset after the newest message, or `nil` if the partition is empty.
  func end() throws(CtlFailure) -> Int64? {
    let start = HTTPClientRequest.now()
    while true {
      // An offset query blocks indefinitely while no broker responds, but a metadata query times
      // out.
      var found: OpaquePointer?
      let status = library.metadata(client, 0, topic, &found, Int32(Self.timeoutSeconds * 1000))
      guard status == 0 else { throw failure(status) }
      library.metadataDestroy(found)
      var (low, high): (Int64, Int64) = (0, 0)
      let error = library.queryWatermarkOffsets(
        client, name, Self.partition, &low, &high, Int32(Self.timeoutSeconds * 1000))
      if error == 0 { return high > low ? high : nil }
      guard Self.unknown.contains(error) else { throw failure(error) }
      // A broker that creates topics automatically needs a moment to do so.
      guard HTTPClientRequest.now() < start + Self.timeoutSeconds / 2 else {
        throw CtlFailure("topic \(name) does not exist; create it with one partition")
      }
      _ = library.flush(client, 0)
      usleep(100_000)
    }
  }

  /// Returns the message just before the offset `end`.
  func newest(before end: Int64) throws(CtlFailure) -> [UInt8] {
    let reader = try open(KafkaLibrary.consumer)
    defer { library.destroy(reader) }
    let topic = try openTopic(reader)
    defer { library.topicDestroy(topic) }
    guard library.consumeStart(topic, Self.partition, end - 1) == 0 else {
      throw failure(library.lastError())
    }
    defer { _ = library.consumeStop(topic, Self.partition) }
    let start = HTTPClientRequest.now()
    while HTTPClientRequest.now() < start + Self.timeoutSeconds {
      guard let found = library.consume(topic, Self.partition, 1000) else { continue }
      defer { library.messageDestroy(found) }
      let message = found.load(as: KafkaMessage.self)
      guard message.error == 0 else { throw failure(message.error) }
      return Array(UnsafeRawBufferPointer(start: message.payload, count: message.length))
    }
    throw CtlFailure("topic \(name): its newest message cannot be read", isTransient: true)
  }

  // MARK: Writing

  /// Writes messages, waits until all are acknowledged, and returns the offset after the last one.
  func write(_ messages: [(key: ArraySlice<UInt8>, value: ArraySlice<UInt8>)]) throws(CtlFailure)
    -> Int64
  {
    (reports.delivered, reports.error, reports.brokerError) = (0, 0, "")
    for (key, value) in messages {
      let result = key.withUnsafeBytes { key in
        value.withUnsafeBytes { value in
          library.produce(
            topic, Self.partition, KafkaLibrary.copyFlag, value.baseAddress, value.count,
            key.isEmpty ? nil : key.baseAddress, key.count, nil)
        }
      }
      guard result == 0 else { throw failure(library.lastError()) }
    }
    var (seen, since) = (0, HTTPClientRequest.now())
    while reports.delivered < messages.count {
      let error = library.flush(client, 500)
      if reports.delivered > seen { (seen, since) = (reports.delivered, HTTPClientRequest.now()) }
      guard reports.error == 0 else { throw failure(reports.error) }
      guard HTTPClientRequest.now() < since + Self.timeoutSeconds else { throw failure(error) }
    }
    guard reports.error == 0 else { throw failure(reports.error) }
    return reports.offset &+ 1
  }
}
