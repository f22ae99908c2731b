// ErrorIdentityTests: every error that a customer can cause has a key, and every key has a message in each language.
//
// Not here: the codes and English texts (the tests of each route), the page (Tests/Web).

import Foundation
import Schema
import Support
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct ErrorIdentityTests {
  private static let keys =
    AccountMessage.allCases.map { ErrorIdentity($0).key }
    + TradingMessage.allCases.map { ErrorIdentity(trading: $0).key }

  private static let inputErrors: [InputError] =
    [
      .body, .tooLong, .outOfRange, .unknown("a"), .missing("a"), .notText("a"), .notTexts("a"),
      .notNumber("a", 1...2), .notLine("a", bytesMax: 2), .missingParameter("a"), .notWhole("a"),
      InputError(.invalid("a")), InputError(.duplicateParameter), .emptyPeriod, .outsidePeriod,
      .code, .email, .passwordUnwanted, .profile, .earlyLink(0), .language(offered: ["en", "de"]),
      .keyPermissions, .keyAddresses, .keyUnrestricted, .keyAddressCount(2),
      .publicKey(reason: "is wrong"), .passkeyName(bytesMax: 2), .recoveryCode,
    ]
    + [.short(12), .long(256), .uniform(5), .name, .common, .pattern].map { .password($0) }
    + [.malformed, .ambiguous("1500", "1.500"), .tooPrecise, .overflow].map {
      .amount($0, typed: "1,500", scale: 8)
    }

  private static var fundsErrors: [FundsRejection] {
    let asset = AssetInfo(id: AssetID(1), name: "BTC", scale: 8)
    var (open, bounded) = (
      Network(asset: asset.id, name: "BTC"), Network(asset: asset.id, name: "BTC")
    )
    (open.withdrawalMax, bounded.withdrawalMax) = (Amounts.amountMax, 500)
    return [
      .subAccount, .withdrawalsDisabled, .factorMissing, .payeeUnknown, .balance, .tooManyOpen,
      .idReused, .unknownCoin, .withdrawalsClosed(asset, "LN", isLevel: false),
      .withdrawalsClosed(asset, "LN", isLevel: true), .held(until: 0), .payeeTooNew(usableFrom: 0),
      .allowance(asset, 5), .step(asset, 10), .size(asset, open), .size(asset, bounded),
      .noDepositAddress, .awaitsApproval, .accountInactive, .known, .depositsClosed(asset, "LN"),
      .noAddress("LN"), .noTag("XRP"), .tagMissing("XRP"), .tagNotAllowed("LN"),
      .noIBAN, .holderMissing, .depositLevel(1),
    ]
  }

  /// One error for each account message. The first test fails if a message has none.
  private static var userErrors: [UserError] {
    var all: [UserError] = [
      .wrong, .code, .password, .login, .locked, .lockedOut, .csrf, .forbidden, .factor,
      .lastFactor,
      .used, .outdated, .taken, .shown, .link, .linkRevoked, .busy, .unclear, .wait(600),
      .otherAddress("https://castle.example"),
      .challenge(
        PasskeyOptions(
          challenge: [1], party: "castle.example", credentialIDs: [], requiresVerification: false)),
      .state(.closeBalance), .state(.closeDust), .state(.closeChanged), .state(.noApp),
      .state(.keyPending), .full(.keyRate),
    ]
    all += UserError.Object.allCases.map(UserError.unknown)
    all += UserError.Service.allCases.map(UserError.unavailable)
    all += OpenIDError.allCases.map(UserError.openID)
    all += PasskeyError.allCases.map(UserError.passkey)
    all += Rejection.allCases.map(UserError.init)
    return all + inputErrors.map(UserError.input) + fundsErrors.map(UserError.funds)
  }

  private static let kinds: [RequestKind] = [
    .order(.limit, .none), .order(.stopLoss, .none), .cancel, .cancelReplace, .amendment,
    .list(.oco),
    .setting, .address,
  ]

  private func placeholders(_ text: String) -> Set<String> {
    Set(text.matches(of: #/\{(\w+)\}/#).map { String($0.output.1) })
  }

  @Test(arguments: Translations.builtIn.languages)
  func `a customer's error has the values that its message needs`(language: String) throws {
    let messages = Translations.builtIn.messages(in: language)
    var used: Set<String> = []
    for error in Self.userErrors {
      let body = error.response.json
      let key = try #require(body["key"]?.text, "\(error)")
      guard case .object(let values)? = body["values"] else { throw error }
      // Only an operator's own message shows the level.
      let offered = placeholders(try #require(messages[key], "\(key)"))
        .union(key == "error.depositLevel" ? ["level"] : [])
      #expect(offered == Set(values.map(\.name)), "\(key)")
      used.insert(key)
    }
    #expect(used == Set(Self.keys.filter { $0.hasPrefix("error.") }))
  }

  @Test func `the message files have a text for every key, and for no other`() {
    let english = Translations.builtIn.messages(in: "en")
    let listed = english.keys.filter { $0.hasPrefix("error.") || $0.hasPrefix("rejected.") }
    // The page itself concludes that an order was lost.
    #expect(Set(listed).symmetricDifference(Self.keys) == ["rejected.lost"])
    for language in Translations.builtIn.languages where language != "en" {
      let messages = Translations.builtIn.messages(in: language)
      #expect(
        Self.keys.filter { messages[$0] == english[$0] } == [], "not translated to \(language)")
    }
  }

  @Test func `every rejection of a request to the Binance API has an identity`() throws {
    let messages = Translations.builtIn.messages(in: "en")
    for (rejection, kind) in Rejection.allCases.flatMap({ one in Self.kinds.map { (one, $0) } }) {
      let error = ErrorCode.error(rejection, kind: kind)
      let identity = try #require(error.identity, "\(rejection)")
      // The page takes `time` from the header Retry-After.
      let values = Set(identity.values.keys).union(error.retryAfter == nil ? [] : ["time"])
      #expect(placeholders(try #require(messages[identity.key])) == values, "\(rejection)")
    }
  }

  @Test func `no rejection has the general message in both APIs, unless only operators cause it`() {
    let general = Rejection.allCases.filter { ErrorCode.error($0).identity?.key == "error.state" }
    #expect(
      general == [
        .proposalUnknown, .proposalOutdated, .userKept, .invitationDelayed, .addressUnknown,
        .depositDiffers, .depositCredited, .reversalUnknown, .claimedByOther, .networkForbidden,
        .transactionUnknown, .depositUnknown, .reviewRefused, .depositReported, .walletUnknown,
        .addressNotUnused, .correctionExceeds, .correctionProposed, .contradictsConnector,
        .notInBooks, .booksChanged, .bankBusy, .listedAsUnassigned, .paidInBatch,
        .debitedByStatement, .destinationRefused, .leaseHeld,
      ])
  }

  @Test func `every error code of the Binance API has an identity, unless only programs cause it`()
    throws
  {
    let forPrograms: Set = [
      -1016, -1034, -1101, -1103, -1104, -1122, -1125, -1131, -1134, -1135, -1139, -1145, -1151,
      -1155,
      -1194,
      -1210, -1211, -1220, -1222, -1223, -1225, -2035, -2036, -2042, -2043,
    ]
    // -1007 is an unknown outcome. The others take their identity from a rejection.
    let others: Set = [-1007, -1013, -1020, -2010, -2011, -2021, -2022, -2038]
    var codes: Set<Int> = []
    for module in ["Gateway", "BinanceAPI", "Node"] {
      let folder = URL(fileURLWithPath: #filePath + "/../../../../Sources/\(module)").standardized
        .path
      for path in try FileManager.default.subpathsOfDirectory(atPath: folder)
      where path.hasSuffix(".swift") {
        let text = try String(contentsOfFile: "\(folder)/\(path)", encoding: .utf8)
        for line in text.split(separator: "\n") where line.utf8.contains(UInt8(ascii: "-")) {
          codes.formUnion(line.matches(of: #/[ (](-[12]\d{3})\b/#).compactMap { Int($0.output.1) })
        }
      }
    }
    #expect(codes.filter { APIError(500, $0, "").identity == nil } == forPrograms.union(others))
  }

  @Test(arguments: [
    (Rejection.filterMaxAsset, "key=rejected.assetLimit&field=quantity"),
    (.liquidityBelowLotSize, "key=rejected.liquidity"),
    (.userStateRefused, "key=rejected.account"),
    (.deadlinePassed, "key=rejected.expired"),
  ])
  func `a rejected order has its identity in a header, and Binance's body`(
    rejection: Rejection, expected: String
  ) throws {
    var fixture = RESTFixture()
    let response = try #require(
      fixture.signed("POST", "/api/v3/order", OrderResponseTests.limit).rendered(
        .reply(.rejected(rejection), index: 7, stamp: 1)))
    let sent = RESTAPI().finish(
      response, address: ClientAddress("203.0.113.7"), time: fixture.time, limiter: fixture.limiter)
    #expect(sent.header("X-Castle-Error") == expected)
    guard case .object(let fields) = response.json else { throw ErrorCode.unknown }
    #expect(fields.map(\.name) == ["code", "msg"])
  }

  @Test func `the field has the name that the request uses`() {
    #expect(
      Self.kinds.map { ErrorCode.error(.filterPrice, kind: $0).identity?.field }
        == ["price", "stopPrice", nil, "price", nil, nil, nil, nil])
    #expect(ErrorCode.error(.filterLotSize, kind: .amendment).identity?.field == "newQty")
    #expect(APIError.tooPrecise("stopPrice").identity?.field == "stopPrice")
  }

  @Test func `a value cannot break out of the header`() {
    #expect(
      FundsRejection.noTag("Ä&key=x\r\n").error.identity?.header.1
        == "key=error.payeeTag&field=addressTag&values.network=%C3%84%26key%3Dx%0D%0A")
  }

  @Test func `closing an account with a balance keeps its code and text, and names the cause`()
    throws
  {
    let customers = try CustomerFixture()
    let ada = try customers.customer("ada@example.com")
    let account = try customers.user("ada@example.com").account
    try customers.venue.administer(
      .deposit(ManualMovement(account: account, asset: AssetID(1), amount: 100_000_000, id: "one")))
    let response = customers.send(
      "DELETE", "me", #"{"password":"\#(CustomerFixture.password)"}"#, by: ada)
    #expect(
      response.text
        == #"{"code":"state","error":"This action is no longer possible.","key":"error.closeBalance","values":{}}"#
    )
  }

  @Test func `the limits on new API keys are named`() throws {
    let customers = try CustomerFixture()
    let ada = try customers.customer("ada@example.com")
    let body = #"{"password":"\#(CustomerFixture.password)"}"#
    let keys = (0...10).map { _ in field(customers.send("POST", "keys", body, by: ada), "key") }
    #expect(keys == Array(repeating: nil, count: 10) + ["error.keyRate"])

    let bob = TestBrowser()
    try customers.open(.approval)
    customers.send("POST", "signup", #"{"name":"bob@example.com",\#(body.dropFirst())"#, by: bob)
    #expect(customers.login("bob@example.com", by: bob).status == 200)
    #expect(field(customers.send("POST", "keys", body, by: bob), "key") == "error.keyPending")
  }

  @Test func `invalid input names its field and its limit`() throws {
    let customers = try CustomerFixture()
    let ada = try customers.customer("ada@example.com")
    let response = customers.send("POST", "password", #"{"current":"x","new":"short"}"#, by: ada)
    #expect(
      [field(response, "key"), field(response, "values", "count"), field(response, "field")]
        == ["error.passwordShort", "12", "new"])
  }
}
