package import ClusterModel
import ClusterStore
import Logging
package import ManagerCore

/// Changes the images of a node for `ImageKeeper`.
package protocol ImageProvider: Sendable {
  /// Copies or pulls the image to the node, unless the node already has it.
  func provide(_ image: ImageNeed, on node: NodeID) async throws
  /// Removes the images, except for the last copy of a loaded one.
  func removeSpares(_ images: [NodeImage], from node: NodeID) async throws
}

/// A loop on the leader that keeps each image on its standbys' nodes, and on a second node that could run it.
///
/// It goes by what the nodes list, so a pulled image needs no record, and a new leader needs no handover.
package actor ImageKeeper {
  private struct Listing: Sendable {
    var images: [NodeImage]
    /// What the store said about the node's images at that time.
    let inputs: Set<String>
    let age: Stopwatch
  }

  /// The tries to send one image. Those that succeed count too, since a node may remove the image again for space.
  private struct Tries {
    var byNode: [NodeID: Int] = [:]
    var age: Stopwatch
    var error: WarrenError?

    func isDue(within limit: Duration) -> Bool {
      age.elapsed >= min(limit, .seconds(2 << min(byNode.values.reduce(0, +), 16)))
    }
  }

  private struct Delivery: Hashable {
    let image: String
    /// Nil for a spare copy, which may go to any node.
    var standby: NodeID?
  }

  private static let interval = Duration.seconds(2)
  /// The time between passes while nothing changes.
  private static let idleInterval = Duration.seconds(10)
  /// How long a listing is believed, and the longest pause between tries, where a failover depends on the image.
  private static let urgentInterval = Duration.seconds(60)
  private static let listingInterval = Duration.seconds(600)
  private static let longestPause = Duration.seconds(3600)

  private let loops: LoopContext
  private let reach: ImageCollector.Reach
  private let provider: any ImageProvider
  private let replicas: ReplicaMonitor
  private let shortages: ImageShortages
  private var listings: [NodeID: Listing] = [:]
  /// The nodes that have been sent an image since they were last asked for a listing.
  private var outdated: Set<NodeID> = []
  private var tries: [Delivery: Tries] = [:]
  /// Spare copies go one at a time, beside the loop, so that a standby's image does not wait for them.
  private var spareCopy: Task<Void, Never>?
  private var lastPass: (index: UInt64, connected: Set<NodeID>, age: Stopwatch)?

  package init(
    loops: LoopContext, reach: @escaping ImageCollector.Reach, provider: any ImageProvider, replicas: ReplicaMonitor,
    shortages: ImageShortages
  ) {
    self.loops = loops
    self.reach = reach
    self.provider = provider
    self.replicas = replicas
    self.shortages = shortages
  }

  private var stock: SpareImages.Stock { listings.mapValues(\.images) }

  /// Runs until cancelled.
  package func run() async {
    await LeaderLoop("keep-images", in: loops).run(wakingOn: [.node]) { await self.pass() }
    spareCopy?.cancel()
    await spareCopy?.value
    shortages.replace(with: [:])
  }

  private func pass() async -> LeaderLoop.Next {
    let view = loops.store.view
    let workers = view.nodes.filter(\.isWorker)
    guard workers.count > 1 else {
      shortages.replace(with: [:])
      return .done
    }
    let connected = Set(workers.map(\.id).filter { reach($0) != nil })
    // A pass reads every service, so a large cluster has fewer passes.
    let scale = 1 + view.services.count / 1000
    if let last = lastPass, last.connected == connected,
      last.age.elapsed < (last.index == view.index ? Self.idleInterval * scale : Self.interval * (scale - 1))
    {
      return .tick(every: Self.interval)
    }
    lastPass = (view.index, connected, Stopwatch(loops.clock))
    let spares = SpareImages(view)
    let needed = Set(spares.needs.map(\.key))
    tries = tries.filter { needed.contains($0.key.image) }
    await list(connected, for: spares)
    await supplyStandbys(spares, among: connected)
    // A ready node without a session is about to connect or to be marked as down. It may have any image.
    if workers.allSatisfy({ $0.state != .ready || connected.contains($0.id) }) {
      supplySpares(spares)
      await noteSpareNodes(spares)
    }
    for (node, images) in spares.surplus(in: stock) { await remove(images, from: node) }
    return .tick(every: Self.interval)
  }

  /// Asks only the nodes whose images may have changed, since a listing may cross a metered link.
  private func list(_ connected: Set<NodeID>, for spares: SpareImages) async {
    let view = spares.view
    listings = listings.filter { connected.contains($0.key) }
    let sent = exchange(&outdated, with: [])
    let urgent = shortages.byService.isEmpty ? Set(spares.needs.flatMap(\.standbyNodes)) : connected
    // Users pull these by hand, which the store does not show.
    let manual: [String] = spares.needs.filter { $0.isPulled && !$0.mayPull }.map(\.key)
    var questions: [(node: NodeID, inputs: Set<String>)] = []
    for node in connected where view.node(node)?.runtimeProblem.isEmpty == true {
      let tasks: [String] = view.tasks(onNode: node).map { "\($0.status.imageDigest) \($0.status.state.isTerminal)" }
      let records: [String] = view.images.filter { $0.nodes.contains(node) }.map { "\($0.meta.version)" }
      let inputs = Set(tasks + records + manual)
      let maxAge = urgent.contains(node) ? Self.urgentInterval : Self.listingInterval
      let isCurrent = listings[node].map { $0.inputs == inputs && $0.age.elapsed < maxAge } ?? false
      if sent.contains(node) || !isCurrent { questions.append((node, inputs)) }
    }
    let answers = await withTaskGroup(of: (NodeID, Listing)?.self) { [clock = loops.clock, reach, questions] group in
      for (node, inputs) in questions {
        guard let operations = reach(node) else { continue }
        group.addTask {
          let images = try? await withDeadline(.seconds(20), clock: clock) { try await operations.listImages() }
          return images.map { (node, Listing(images: $0, inputs: inputs, age: Stopwatch(clock))) }
        }
      }
      var answers: [NodeID: Listing] = [:]
      for await case (let node, let listing)? in group { answers[node] = listing }
      return answers
    }
    listings.merge(answers) { $1 }
  }

  /// A loaded image may exist only on the primary, and a pull would delay a failover.
  private func supplyStandbys(_ spares: SpareImages, among connected: Set<NodeID>) async {
    var problems: [StandbyGroupID: String] = [:]
    for need in spares.needs {
      for group in need.groups {
        guard let node = group.standbyNode, connected.contains(node) else { continue }
        problems[group.id] = problems[group.id] ?? ""
        if need.isAmong(listings[node]?.images ?? []) { continue }
        let delivery = Delivery(image: need.key, standby: node)
        if tries[delivery]?.isDue(within: Self.urgentInterval) != false { await send(need, to: node, as: delivery) }
        if let error = tries[delivery]?.error {
          problems[group.id] = "\(need.service.spec.task.container.image): \(error)"
        }
      }
    }
    for (group, problem) in problems { replicas.record(imageProblem: problem, of: group) }
  }

  private func supplySpares(_ spares: SpareImages) {
    let stock = self.stock
    var found: [ServiceID: ImageShortage] = [:]
    for need in spares.needs where need.runners.count < 2 {
      let holders = spares.holders(of: need, in: stock)
      let ranked = need.spareNodes(beside: holders, in: spares.view) { stock[$0]?.count(where: \.isSpare) ?? 0 }
      let nodes = ranked.filter { stock[$0] != nil }
      let delivery = Delivery(image: need.key)
      let earlier = nodes.isEmpty ? nil : tries[delivery]
      found[need.service.id] = Self.shortage(of: need, after: earlier?.error).map { .init(cause: $0, holders: holders) }
      // A copy that has ended during this pass is not in the listings yet.
      guard spareCopy == nil, outdated.isEmpty, earlier?.isDue(within: Self.longestPause) != false,
        let node = nodes.min(by: { earlier?.byNode[$0] ?? 0 < earlier?.byNode[$1] ?? 0 })
      else { continue }
      spareCopy = Task {
        await send(need, to: node, as: delivery)
        spareCopy = nil
      }
    }
    shortages.replace(with: found)
  }

  private func noteSpareNodes(_ spares: SpareImages) async {
    let stock = self.stock
    for need in spares.needs {
      let node = need.spareImageNode(among: spares.holders(of: need, in: stock), in: spares.view)
      if node == need.service.spareImageNode { continue }
      // If the write fails, the next pass repeats it.
      try? await loops.store.update { transaction in
        guard var service = transaction.view.service(need.service.id) else { return }
        service.spareImageNode = node
        try transaction.put(service)
      }
    }
  }

  private static func shortage(of need: ImageNeed, after error: WarrenError?) -> ImageShortage.Cause? {
    guard need.isPulled else { return nil }
    if !need.mayPull { return .pullPolicy }
    if error?.reason == .registryAway { return .registryAway }
    return error?.isRefusalOfImage == true ? .refused : nil
  }

  private func send(_ need: ImageNeed, to node: NodeID, as delivery: Delivery) async {
    var failure: WarrenError?
    do {
      try await withDeadline(.seconds(3600), clock: loops.clock) { [provider] in
        try await provider.provide(need, on: node)
      }
    } catch {
      if Task.isCancelled { return }
      failure = error as? WarrenError ?? WarrenError(.internalError, "\(error)")
      loops.logger.warning(
        "image.not-sent", metadata: ["image": "\(need.pinnedName)", "node": "\(node)", "error": "\(error)"])
    }
    var byNode = tries[delivery]?.byNode ?? [:]
    byNode[node, default: 0] += 1
    tries[delivery] = Tries(byNode: byNode, age: Stopwatch(loops.clock), error: failure)
    outdated.insert(node)
    lastPass = nil
  }

  private func remove(_ images: [NodeImage], from node: NodeID) async {
    // If the removal fails, the node's next listing brings it up again.
    listings[node]?.images.removeAll(where: images.contains)
    do {
      try await withDeadline(.seconds(300), clock: loops.clock) { [provider] in
        try await provider.removeSpares(images, from: node)
      }
    } catch {
      loops.logger.warning("image.not-collected", metadata: ["node": "\(node)", "error": "\(error)"])
    }
  }
}
