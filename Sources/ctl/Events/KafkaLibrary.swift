// KafkaLibrary: bindings for the librdkafka functions that exctl uses.
//
// The library is loaded on first use, so only Kafka exports require it, and the build does not.
// Names, types and constants follow the stable interface in rdkafka.h.
// Not here: using the functions (KafkaPartition).

import Glibc

/// `rd_kafka_message_t`.
struct KafkaMessage {
  var error: Int32
  var topic: OpaquePointer?
  var partition: Int32
  var payload: UnsafeRawPointer?
  var length: Int
  var key: UnsafeRawPointer?
  var keyLength: Int
  var offset: Int64
  var note: UnsafeMutableRawPointer?
}

/// The loaded library.
struct KafkaLibrary {
  typealias Text = UnsafePointer<CChar>
  typealias Buffer = UnsafeMutablePointer<CChar>
  typealias Delivered =
    @convention(c) (OpaquePointer?, UnsafeRawPointer?, UnsafeMutableRawPointer?)
    -> Void
  typealias Complaint =
    @convention(c) (OpaquePointer?, Int32, Text?, UnsafeMutableRawPointer?)
    -> Void

  static let producer: Int32 = 0
  static let consumer: Int32 = 1
  /// `RD_KAFKA_MSG_F_COPY`: the library copies the message before it returns.
  static let copies: Int32 = 2

  let makeSettings: @convention(c) () -> OpaquePointer?
  let set: @convention(c) (OpaquePointer?, Text, Text, Buffer, Int) -> Int32
  let setNote: @convention(c) (OpaquePointer?, UnsafeMutableRawPointer?) -> Void
  let onDelivery: @convention(c) (OpaquePointer?, Delivered) -> Void
  let onError: @convention(c) (OpaquePointer?, Complaint) -> Void
  let open: @convention(c) (Int32, OpaquePointer?, Buffer, Int) -> OpaquePointer?
  let close: @convention(c) (OpaquePointer?) -> Void
  let openTopic: @convention(c) (OpaquePointer?, Text, OpaquePointer?) -> OpaquePointer?
  let closeTopic: @convention(c) (OpaquePointer?) -> Void
  let produce:
    @convention(c) (
      OpaquePointer?, Int32, Int32, UnsafeRawPointer?, Int, UnsafeRawPointer?, Int,
      UnsafeMutableRawPointer?
    ) -> Int32
  let flush: @convention(c) (OpaquePointer?, Int32) -> Int32
  let describe:
    @convention(c) (
      OpaquePointer?, Int32, OpaquePointer?, UnsafeMutablePointer<OpaquePointer?>, Int32
    ) -> Int32
  let freeDescription: @convention(c) (OpaquePointer?) -> Void
  let ends:
    @convention(c) (
      OpaquePointer?, Text, Int32, UnsafeMutablePointer<Int64>, UnsafeMutablePointer<Int64>, Int32
    ) -> Int32
  let startReading: @convention(c) (OpaquePointer?, Int32, Int64) -> Int32
  let read: @convention(c) (OpaquePointer?, Int32, Int32) -> UnsafeMutableRawPointer?
  let stopReading: @convention(c) (OpaquePointer?, Int32) -> Int32
  let free: @convention(c) (UnsafeMutableRawPointer?) -> Void
  let lastError: @convention(c) () -> Int32
  let text: @convention(c) (Int32) -> Text?

  init() throws(CtlFailure) {
    guard let library = dlopen("librdkafka.so.1", RTLD_NOW) else {
      throw CtlFailure("Kafka needs librdkafka: install it (Debian: apt-get install librdkafka1)")
    }
    func find<Function>(_ name: String) throws(CtlFailure) -> Function {
      guard let found = dlsym(library, "rd_kafka_\(name)") else {
        throw CtlFailure("this librdkafka has no rd_kafka_\(name): install release 1.0 or later")
      }
      return unsafeBitCast(found, to: Function.self)
    }
    makeSettings = try find("conf_new")
    set = try find("conf_set")
    setNote = try find("conf_set_opaque")
    onDelivery = try find("conf_set_dr_msg_cb")
    onError = try find("conf_set_error_cb")
    open = try find("new")
    close = try find("destroy")
    openTopic = try find("topic_new")
    closeTopic = try find("topic_destroy")
    produce = try find("produce")
    flush = try find("flush")
    describe = try find("metadata")
    freeDescription = try find("metadata_destroy")
    ends = try find("query_watermark_offsets")
    startReading = try find("consume_start")
    read = try find("consume")
    stopReading = try find("consume_stop")
    free = try find("message_destroy")
    lastError = try find("last_error")
    text = try find("err2str")
  }

  func words(_ error: Int32) -> String { text(error).map { String(cString: $0) } ?? "\(error)" }
}
