// World+Clients: simulated clients: their requests, retries and response handling.
//
// Invariants:
//   * a client that does not know an outcome retries with the same request ID, at any node
//   * each new operation records as its `floor` the highest log index that any client has seen in a
//     response
// Not here: validating responses (Checker, Oracle).

import Raft
import Replica
import Schema

extension World {
  func openClients() {
    let customers = Venue.accounts
    for position in 0..<swarm.clients {
      let client = SimClient(
        position: position, customer: customers[position % customers.count],
        node: anyNode())
      clients.append(client)
      alarm(position, after: clientRandom.among(0..<1_000_000))
    }
  }

  /// Handles a client's timer by starting a new operation or retrying the current one.
  func wake(_ client: SimClient) {
    let position = client.position
    // Only the most recently set timer counts.
    guard time >= client.alarm else { return }
    clients[position].alarm = .max
    guard let number = client.operation else {
      if client.isOperator {
        operate(position)
      } else if phase == .active {
        begin(position)
      }
      return
    }
    let operation = operations[number]
    if let request = operation.request, phase == .active,
      time - operation.since > 25_000_000, request.header.deadline < SimNode.wallStart + time
    {
      operations[number].outcome = .unknown
      tally.unknown += 1
      return rest(position)
    }
    attempt(position)
  }

  private func begin(_ position: Int) {
    var operation = SimOperation(
      client: position, request: nil, since: time, floor: checker.responded)
    if clientRandom.chance(4), let earlier = repetition(of: position) {
      // Resend a completed request. It must get the same response.
      operation.request = operations[earlier].request
      operation.timeAsked = operations[earlier].timeAsked
      operation.floor = 0
      tally.repetitions += 1
    } else if !clientRandom.chance(swarm.readPercent) {
      operation.request = request(of: position)
      operation.timeAsked = clients[position].time?.at ?? 0
    }
    begin(operation)
  }

  /// Starts an operation, which is retried until it has an outcome.
  func begin(_ operation: SimOperation) {
    operations.append(operation)
    clients[operation.client].operation = operations.count - 1
    attempt(operation.client)
  }

  private func repetition(of position: Int) -> Int? {
    guard operations.count > 20 else { return nil }
    // An older request is more likely to reach a node through a snapshot.
    let reach = clientRandom.chance(50) ? 20 : min(operations.count, 500)
    let number = operations.count - 1 - clientRandom.below(reach)
    let earlier = operations[number]
    guard let request = earlier.request, time - earlier.since < 20_000_000, !earlier.isOpen,
      request.header.key == clients[position].customer.key
    else { return nil }
    return number
  }

  /// Picks a random node that is in service.
  func anyNode() -> Int {
    for _ in 0..<8 {
      let position = clientRandom.below(nodes.count)
      if nodes[position].standing == .running { return position }
    }
    return 0
  }

  private func request(of position: Int) -> Request {
    // In every third seed, an operator starts call auctions, which whichever node leads must end.
    if seed % 3 == 0, operations.count % 199 == 50, let boot = nodes[clients[position].node].boot,
      boot.coordinator.behaviourVersion >= Behaviour.auctions, !boot.coordinator.hasRunningCall
    {
      let period = CallPeriod(duration: clientRandom.among(1_000_000..<3_000_000))
      return request(
        .startAuction(StartAuction(symbol: Venue.symbol, period: period)), of: position, by: .admin)
    }
    if let (command, key) = userCommand(position) {
      return request(.users(command), of: position, by: key)
    }
    if let (command, key) = fundsCommand(position) {
      return request(command, of: position, by: key)
    }
    return request(
      command(position, clients[position].customer), of: position, by: key(of: position))
  }

  /// Wraps a command in a request with a new ID and a deadline.
  func request(_ command: Command, of position: Int, by key: KeyID? = nil) -> Request {
    let stamp = exchangeTime(position)
    let window: Int64 = clientRandom.chance(3) ? clientRandom.among(1_000..<50_000) : 30_000_000
    let header = CommandHeader(
      requestID: RequestID(seed, UInt64(position), 7, UInt64(operations.count)),
      key: key ?? clients[position].customer.key,
      timestamp: stamp, deadline: stamp + window)
    var request = Request(header: header, command: command)
    request.mayBeRetry = true
    return request
  }

  /// Returns the client's estimate of the exchange's time, which it refreshes every few seconds.
  func exchangeTime(_ position: Int) -> Int64 {
    let node = nodes[clients[position].node]
    if let known = clients[position].time, time - known.at < 5_000_000 {
      return known.told + time - known.at
    }
    guard let told = node.boot?.coordinator.clusterTime(node.now(time)) else {
      return SimNode.wallStart + time
    }
    clients[position].time = (told, time)
    return told
  }

  /// Generates a random trading command, usually an order, a cancellation or a batch of both.
  func command(_ position: Int, _ customer: Venue.Customer) -> Command {
    let number = clients[position].orders
    let name = { (kind: String, number: Int) in
      ShortText("\(kind)\(position)-\(number)") ?? .empty
    }
    if number > 3, clientRandom.chance(35) {
      return .cancelOrder(
        CancelOrder(
          account: customer.account, symbol: Venue.symbol, orderID: nil,
          originalClientOrderID: name("c", number - clientRandom.below(4)),
          cancelClientOrderID: name("x", operations.count), restriction: .none))
    }
    if clientRandom.chance(2) {
      return .cancelAllOrders(
        CancelAllOrders(
          account: customer.account, symbol: Venue.symbol,
          cancelClientOrderID: name("x", operations.count)))
    }
    let version =
      nodes[clients[position].node].boot?.coordinator.behaviourVersion ?? Behaviour.first
    if operations.count % 61 == 60, version >= Behaviour.countdowns {
      return .setCountdown(
        SetCountdown(account: customer.account, symbol: nil, duration: Int64(number % 4) * 150_000))
    }
    clients[position].orders += 1
    let isMarket = clientRandom.chance(10)
    var order = PlaceOrder(
      account: customer.account, symbol: Venue.symbol,
      side: clientRandom.chance(50) ? .buy : .sell, type: isMarket ? .market : .limit,
      timeInForce: clientRandom.chance(85) ? .gtc : .ioc,
      quantity: clientRandom.among(100..<500), quoteOrderQuantity: 0,
      price: isMarket ? 0 : clientRandom.among(95..<106), clientOrderID: name("c", number + 1))
    if number % 5 == 2, version >= Behaviour.boundedWork {
      order.makeStop(trailing: number % 2 == 0)
    }
    guard number % 7 == 6, version >= Behaviour.batchOrders else { return .placeOrder(order) }
    var second = order
    second.clientOrderID = name("b", number)
    var batch = BatchOrders(
      account: customer.account, symbol: Venue.symbol, orders: [order, second])
    if number % 5 == 0 {
      batch.cancelAll = name("x", operations.count)
    } else {
      batch.cancels = [
        CancelOrder(
          account: customer.account, symbol: Venue.symbol, orderID: nil,
          originalClientOrderID: name("b", number - 7),
          cancelClientOrderID: name("x", operations.count), restriction: .none)
      ]
    }
    return .batchOrders(batch)
  }

  /// Sends the client's current operation to a node.
  private func attempt(_ position: Int) {
    guard let number = clients[position].operation else { return }
    operations[number].attempts += 1
    if operations[number].attempts > 1 || clientRandom.chance(20) {
      clients[position].node = anyNode()
    }
    var node = nodes[clients[position].node]
    if network.lure.until > time, operations[number].request == nil, clientRandom.chance(60) {
      node = nodes[network.lure.position]
    }
    let timeout = clientRandom.among(700_000..<3_000_000)
    guard node.boot != nil, network.unreachable[node.position] == 0 else {
      return alarm(position, after: clientRandom.among(20_000..<200_000))
    }
    alarm(position, after: timeout)
    guard node.machine.pausedUntil > time else { return ask(number, node) }
    // The request waits in the socket until the paused process resumes.
    let boots = node.boots
    later(node.machine.pausedUntil - time + (node.machine.wakeLag.last ?? 0)) { [unowned self] in
      if node.boots == boots, node.boot != nil { ask(number, node) }
    }
  }

  /// Submits an operation to a running node, which then owes a response.
  func ask(_ number: Int, _ node: SimNode) {
    guard let boot = node.boot else { return }
    nextTicket += 1
    tickets[nextTicket] = Ticket(
      operation: number, node: node.position, behaviour: boot.coordinator.behaviourVersion,
      committed: UInt64(checker.canonical.count))
    let now = node.now(time)
    if let request = operations[number].request {
      checker.submits(request.header.requestID, node)
      trace("client \(operations[number].client) asks \(node.id) for write \(number)")
      boot.coordinator.submit(
        [Submission(ticket: nextTicket, request: request)], now, &boot.effects)
    } else {
      boot.coordinator.read(nextTicket, now, &boot.effects)
    }
    scheduleIteration(node, boot)
  }

  func alarm(_ position: Int, after pause: Int64) {
    clients[position].alarm = time + pause
    queue.add(time + pause, .client, position)
  }

  /// Finishes the client's operation and schedules its next one.
  private func rest(_ position: Int) {
    clients[position].operation = nil
    let isHasty = network.lure.until > time
    alarm(position, after: clientRandom.among(isHasty ? 1_000..<50_000 : swarm.think))
  }

  // MARK: Responses

  func take(_ completion: Completion, _ node: SimNode) {
    guard let ticket = tickets.removeValue(forKey: completion.ticket) else {
      return checker.fail(
        "answers", "ticket \(completion.ticket) was answered twice or never submitted")
    }
    let number = ticket.operation
    operations[number].completions.append(completion)
    if completion.outcome == .overloaded {
      operations[number].shedAt = max(operations[number].shedAt, ticket.committed)
    }
    checker.see(completion, operations[number], node, askedAt: ticket.behaviour)
    let position = operations[number].client
    let isCurrent = clients[position].operation == number
    switch completion.outcome {
    case .reply(let reply, let index, let stamp):
      guard operations[number].isOpen else { return }
      operations[number].outcome = .replied(reply, index: index, stamp: stamp)
      tally.acknowledged += 1
      if case .rejected = reply { tally.rejected += 1 }
      if case .key(let session) = reply, session.isSession { clients[position].session = session }
      if case .user(let user, _) = reply { clients[position].user = user }
      if reply == .rejected(.timestampAhead) {
        aheadOfLog = max(aheadOfLog, operations[number].timeAsked)
        clients[position].time = nil
      }
      checker.responded = max(checker.responded, index)
    case .expired:
      guard operations[number].isOpen else { return }
      operations[number].outcome = .expired
      tally.expired += 1
    case .unknown where isForgotten(operations[number], by: node):
      // The outcome has expired on the nodes, so retrying is pointless.
      guard operations[number].isOpen else { return }
      mark(.outcomeForgotten)
      operations[number].outcome = .unknown
      tally.unknown += 1
    case .refused where operations[number].behaviour != nil:
      guard operations[number].isOpen else { return }
      operations[number].outcome = .refused
    case .unknown, .overloaded, .refused:
      if isCurrent { alarm(position, after: clientRandom.among(20_000..<300_000)) }
      return
    }
    if isCurrent { rest(position) }
  }

  /// Returns whether the log's time is so far past the deadline that the outcome is no longer
  /// retained.
  func isForgotten(_ operation: SimOperation, by node: SimNode) -> Bool {
    guard let request = operation.request, let boot = node.boot else { return false }
    return boot.coordinator.logStamp > request.header.deadline + 60_000_000
  }

  func take(read ticket: UInt64, _ index: UInt64, _ node: SimNode, _ boot: Boot) {
    guard let asked = tickets.removeValue(forKey: ticket) else {
      return checker.fail("answers", "read \(ticket) was answered twice or never submitted")
    }
    checker.see(read: index, operations[asked.operation], node, boot)
    guard operations[asked.operation].isOpen else { return }
    operations[asked.operation].outcome = .read(index: boot.published)
    checker.responded = max(checker.responded, boot.published)
    tally.reads += 1
    let position = operations[asked.operation].client
    if clients[position].operation == asked.operation { rest(position) }
  }

  func take(failedRead ticket: UInt64) {
    mark(.readFailed)
    guard let asked = tickets.removeValue(forKey: ticket) else {
      return checker.fail("answers", "read \(ticket) failed twice or was never submitted")
    }
    let position = operations[asked.operation].client
    if clients[position].operation == asked.operation {
      alarm(position, after: clientRandom.among(20_000..<300_000))
    }
  }

  /// Makes the clients that were waiting on a dead node notice the closed connection and retry.
  func lostTickets(of node: SimNode) {
    for ticket in tickets.keys.sorted() where tickets[ticket]?.node == node.position {
      guard let lost = tickets.removeValue(forKey: ticket) else { continue }
      let position = operations[lost.operation].client
      if clients[position].operation == lost.operation, clients[position].node == node.position {
        alarm(position, after: clientRandom.among(1_000..<100_000))
      }
    }
  }
}

extension PlaceOrder {
  fileprivate mutating func makeStop(trailing: Bool) {
    (type, price, timeInForce) = (.stopLoss, 0, .gtc)
    if trailing {
      conditional.trailingDelta = 300
    } else {
      conditional.stopPrice = side == .buy ? 102 : 98
    }
  }
}
