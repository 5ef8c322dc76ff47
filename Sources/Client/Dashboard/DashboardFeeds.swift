import ClusterModel
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Sends one browser the API's messages as JSON.
struct DashboardFeeds: Sendable {
  let cluster: DashboardCluster
  let parts: FeedParts

  private var call: CallOptions { cluster.call }
  private var client: WarrenClient { parts.client }

  func follow(_ feed: DashboardFeed) async {
    let history = HistoryFeeds(parts: parts, call: call)
    switch feed {
    case .cluster: await run(objects, beside: [secrets, managers, status, usage])
    case .overview(let days): await run({ await history.headlines(days: days) }, beside: [backups, hosts, disks])
    case .peers: await peers()
    case .volumes: await run(volumes, beside: [{ await data { $0.hasStandbyStatus } }])
    case .events(let days, let isNotable): await history.events(days: days, isNotable: isNotable)
    case .service(let name): await service(name)
    case .stack(let name, let days):
      let own: [@Sendable () async -> Void] = [
        { await stack(name) }, { await operation(ofStack: name) },
        { await data { $0.lastUsers.contains { $0.stack == name } || $0.labels[ServiceSpec.stackLabel] == name } },
      ]
      await run({ await history.timeline(of: .stack(name), days: days) }, beside: own + [backups, hosts])
    case .node(let name, let days):
      let own: [@Sendable () async -> Void] = [
        { await loss(of: name) }, { await data { [$0.nodeID, $0.standbyStatus.nodeID].contains(name) } },
      ]
      await run({ await history.timeline(of: .node(name), days: days) }, beside: own + [disks])
    case .moment(let subject, let time): await history.events(of: subject, around: time)
    case .history(let subject, let days): await history.usage(of: subject, days: days)
    case .logs(let subject, let lines):
      await LogFeed(parts: parts, connect: cluster.connectForLogs, call: call).send(lines, of: subject)
    }
  }

  /// Runs `main` and `others` concurrently, and cancels `others` when `main` ends. The browser then reconnects.
  private func run(_ main: () async -> Void, beside others: [@Sendable () async -> Void]) async {
    await withDiscardingTaskGroup { group in
      for part in others { group.addTask { await part() } }
      await main()
      group.cancelAll()
    }
  }

  private func objects() async {
    await parts.follow("objects", watching: [], every: .seconds(5)) {
      async let nodes = client.allNodes(call)
      async let services = client.allServices(call)
      async let tasks = client.allTasks(service: "", currentOnly: true, call)
      return try await ObjectsEvent(nodes: nodes, services: services, tasks: tasks).json()
    }
  }

  private func secrets() async {
    await parts.follow("secrets", watching: [.secret, .config, .registry, .service], every: .seconds(60)) {
      var all: [Warren_V1_Secret] = []
      for kind in [ClusterSecret.Kind.secret, .config, .registry] { all += try await client.allSecrets(kind, call) }
      return try all.map(EncodableMessage.init).json()
    }
  }

  private func managers() async {
    await parts.follow("managers", every: .seconds(1)) {
      try await client.call { try await $0.getClusterInfo(.init(), options: call) }.json()
    }
  }

  private func status() async {
    await parts.follow("status", watching: [], every: .seconds(2)) { try await client.status(call).json() }
  }

  private func usage() async {
    var meter = UsageMeter()
    await parts.follow("usage", every: .seconds(2)) {
      meter.add(try await client.usage(call).usage)
      return try UsageEvent(meter).json()
    }
  }

  private func peers() async {
    await parts.follow("peers", needing: "ListPeers", every: .seconds(2)) {
      try await client.call { try await $0.listPeers(.init(), options: call) }.json()
    }
  }

  /// Sends the volumes to the browser. Their sizes are costly to measure, so they are refreshed less often than the
  /// status of their standby copies.
  private func volumes() async {
    await parts.follow("volumes", watching: [.volume, .node], every: .seconds(60)) {
      try await client.allVolumes(sizes: true, paths: true, call).json()
    }
  }

  /// Sends some volumes and paths, without their sizes. It polls, because no event reports the age of a standby.
  private func data(where isWanted: @Sendable (Warren_V1_Volume) -> Bool) async {
    await parts.follow("data", every: .seconds(2)) {
      try await client.allVolumes(paths: true, call).volumes.filter(isWanted).map(EncodableMessage.init).json()
    }
  }

  private func backups() async {
    await parts.follow("backups", needing: "ListBackups", every: .seconds(5)) {
      try await client.backups(call).map(EncodableMessage.init).json()
    }
  }

  private func hosts() async {
    await parts.follow("hosts", watching: [.service], every: .seconds(60)) {
      try await client.ingress(call).hosts.map(EncodableMessage.init).json()
    }
  }

  private func disks() async {
    var query = DiskQuery()
    query.disksOnly = true
    await parts.follow("disks", needing: "MeasureDisks", every: .seconds(15)) {
      try await client.measureDisks(query).map(EncodableMessage.init).json()
    }
  }

  private func loss(of node: String) async {
    await parts.follow("loss", needing: "ForecastLoss", watching: [.node, .service, .task], every: .seconds(10)) {
      let isUp = try await client.allNodes(call).contains { $0.id == node && $0.state == .ready }
      return try (isUp ? await client.loss(of: node, call) : .init()).json()
    }
  }

  private func service(_ name: String) async {
    await parts.follow("service", watching: [.service, .task], every: .seconds(2)) {
      let service = try await client.service(name, call)
      let tasks = try await client.allTasks(service: service.id, currentOnly: false, call)
      return try ServiceEvent(service, tasks: tasks).json()
    }
  }

  private func stack(_ name: String) async {
    await parts.follow("stack", watching: [.stack, .service, .task], every: .seconds(30)) {
      var tasks: [Warren_V1_Task] = []
      for service in try await client.services(ofStack: name, call) {
        tasks += try await client.allTasks(service: service.id, currentOnly: false, call)
      }
      return try StackEvent(try await client.stack(name, call), tasks: tasks).json()
    }
  }

  /// Sends the stack's latest update, restore or test restore. It polls, because no event reports their progress.
  private func operation(ofStack name: String) async {
    await parts.follow("operations", every: .seconds(2)) {
      let kinds: [Warren_V1_OperationKind] = [.updateStack, .restoreBackup, .drill]
      let own = try await client.allOperations(call).filter {
        [name, "stack \(name)"].contains($0.subject) && kinds.contains($0.kind)
      }
      return try own.prefix(1).map(EncodableMessage.init).json()
    }
  }
}
