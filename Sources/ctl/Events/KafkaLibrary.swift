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
  var opaque: UnsafeMutableRawPointer?
}

/// The loaded library.
struct KafkaLibrary {
  typealias Text = UnsafePointer<CChar>
  typealias Buffer = UnsafeMutablePointer<CChar>
  typealias DeliveryCallback =
    @convention(c) (OpaquePointer?, UnsafeRawPointer?, UnsafeMutableRawPointer?)
    -> Void
  typealias ErrorCallback =
    @convention(c) (OpaquePointer?, Int32, Text?, UnsafeMutableRawPointer?)
    -> Void

  static let producer: Int32 = 0
  static let consumer: Int32 = 1
  /// `RD_KAFKA_MSG_F_COPY`: the library copies the message before it returns.
  static let copyFlag: Int32 = 2

  let confNew: @convention(c) () -> OpaquePointer?
  let confSet: @convention(c) (OpaquePointer?, Text, Text, Buffer, Int) -> Int32
  let confSetOpaque: @convention(c) (OpaquePointer?, UnsafeMutableRawPointer?) -> Void
  let confSetDeliveryCallback: @convention(c) (OpaquePointer?, DeliveryCallback) -> Void
  let confSetErrorCallback: @convention(c) (OpaquePointer?, ErrorCallback) -> Void
  let new: @convention(c) (Int32, OpaquePointer?, Buffer, Int) -> OpaquePointer?
  let destroy: @convention(c) (OpaquePointer?) -> Void
  let topicNew: @convention(c) (OpaquePointer?, Text, OpaquePointer?) -> OpaquePointer?
  let topicDestroy: @convention(c) (OpaquePointer?) -> Void
  let produce:
    @convention(c) (
      OpaquePointer?, Int32, Int32, UnsafeRawPointer?, Int, UnsafeRawPointer?, Int,
      UnsafeMutableRawPointer?
    ) -> Int32
  let flush: @convention(c) (OpaquePointer?, Int32) -> Int32
  let metadata:
    @convention(c) (
      OpaquePointer?, Int32, OpaquePointer?, UnsafeMutablePointer<OpaquePointer?>, Int32
    ) -> Int32
  let metadataDestroy: @convention(c) (OpaquePointer?) -> Void
  let queryWatermarkOffsets:
    @convention(c) (
      OpaquePointer?, Text, Int32, UnsafeMutablePointer<Int64>, UnsafeMutablePointer<Int64>, Int32
    ) -> Int32
  let consumeStart: @convention(c) (OpaquePointer?, Int32, Int64) -> Int32
  let consume: @convention(c) (OpaquePointer?, Int32, Int32) -> UnsafeMutableRawPointer?
  let consumeStop: @convention(c) (OpaquePointer?, Int32) -> Int32
  let messageDestroy: @convention(c) (UnsafeMutableRawPointer?) -> Void
  let lastError: @convention(c) () -> Int32
  let err2str: @convention(c) (Int32) -> Text?

  init() throws(CtlFailure) {
    guard let library = dlopen("librdkafka.so.1", RTLD_NOW) else {
      throw CtlFailure(
        "Kafka export requires librdkafka; install it (Debian: apt-get install librdkafka1)")
    }
    func find<Function>(_ name: String) throws(CtlFailure) -> Function {
      guard let found = dlsym(library, "rd_kafka_\(name)") else {
        throw CtlFailure(
          "the installed librdkafka lacks rd_kafka_\(name); install version 1.0 or later")
      }
      return unsafeBitCast(found, to: Function.self)
    }
    confNew = try find("conf_new")
    confSet = try find("conf_set")
    confSetOpaque = try find("conf_set_opaque")
    confSetDeliveryCallback = try find("conf_set_dr_msg_cb")
    confSetErrorCallback = try find("conf_set_error_cb")
    new = try find("new")
    destroy = try find("destroy")
    topicNew = try find("topic_new")
    topicDestroy = try find("topic_destroy")
    produce = try find("produce")
    flush = try find("flush")
    metadata = try find("metadata")
    metadataDestroy = try find("metadata_destroy")
    queryWatermarkOffsets = try find("query_watermark_offsets")
    consumeStart = try find("consume_start")
    consume = try find("consume")
    consumeStop = try find("consume_stop")
    messageDestroy = try find("message_destroy")
    lastError = try find("last_error")
    err2str = try find("err2str")
  }

  func errorText(_ error: Int32) -> String {
    err2str(error).map { String(cString: $0) } ?? "\(error)"
  }
}
