import TestKit

@testable import ManagerTestKit

/// Generates the steps of a run from a seed, without looking at the cluster, so any step can be left out of a run.
struct DataOperator {
  enum Profile: String, CaseIterable {
    /// Leaves out restores of the store, renamed machines, data of 0.2.0, nested paths and bind volumes.
    case everyday
    case everything
    /// Like `everyday`, but most mounts are on a shared file system, and machines are drained and lost more often.
    case shared
  }

  static let machines = 3
  static let mostReplicas = 3
  static let globalService = "agent"

  private static let serviceNames = ["db", "web", "job", "api"]
  private static let volumeKeys = ["data", "files", "v{{.Task.Slot}}"]

  private let isEveryday: Bool
  private let isShared: Bool
  private var absolutePaths: [String] { ["/srv/db", isEveryday ? "/srv/wal" : "/srv/db/wal", "/srv/www", "/mnt/db"] }
  private var relativePaths: [String] { ["./data", isEveryday ? "./db" : "./data/db", "./logs"] }
  private var random: SeededGenerator
  /// The files of two stacks and two plain services.
  private var files: [DataFile] = []
  /// A run keeps to a few kinds of mount, so that it comes back to the same data.
  private var kinds: [Int] = []
  private var steps: [DataStep] = []

  static func steps(seed: UInt64, count: Int, profile: Profile) -> [DataStep] {
    var plan = Self(
      isEveryday: profile != .everything, isShared: profile == .shared, random: SeededGenerator(seed: seed))
    plan.begin()
    for _ in 0..<count {
      plan.act()
      plan.steps.append(.wait(seconds: plan.chance(75) ? nil : plan.number(0...2)))
    }
    // In the end everything is within reach, and is deployed once more.
    plan.steps += [.heal, .wait(seconds: nil)]
    for index in plan.files.indices { plan.deploy(index) }
    return plan.steps + [.wait(seconds: nil), .followChoices]
  }

  private mutating func begin() {
    kinds = (0..<number(2...5)).map { _ in number(0...11) }
    for (stack, name) in [("shop", "db"), ("blog", "db"), (nil, "one"), (nil, "two")] {
      var file = DataFile(stack: stack)
      file.services = [newService(name, in: file)]
      files.append(file)
    }
    guard !isEveryday, chance(20) else { return deploy(0) }
    // Under 0.2.0, deploy one service per stack with one replica, so that its data cannot be on several nodes.
    for index in files.indices where chance(70) {
      if files[index].stack != nil, files[index].services[0].replicas != nil { files[index].services[0].replicas = 1 }
      deploy(index)
      steps.append(.wait(seconds: nil))
    }
    steps.append(.upgrade)
  }

  private mutating func act() {
    let file = pick([0, 0, 0, 0, 1, 1, 2, 3])
    let stack = pick(["shop", "shop", "blog"])
    let lot = number(0...999)
    let choice = DataStep.Pick.number(lot)
    let machine = number(1...Self.machines)
    if lot.isMultiple(of: 11) { steps.append(.damage(pick: choice)) }
    if lot.isMultiple(of: 7) { steps.append(.runShort(machine)) }
    if isShared, chance(20) {
      let late = DataStep.reboot(machine, without: ModelShare.point)
      return steps.append(pick([.drain(machine), .drain(machine), .shutDown(machine), .cutOff(machine), late, .heal]))
    }
    switch number(0...122) {
    case 0..<22:
      edit(file)
      deploy(file)
    case 22..<34: deploy(file)
    case 34..<36: steps.append(.rollBackStack(stack))
    case 36..<43: steps.append(.deleteStack(stack, withVolumes: chance(35), now: chance(15)))
    case 43..<48: steps.append(.scale(pick: choice, to: number(0...Self.mostReplicas)))
    case 48..<50: steps.append(.restart(pick: choice))
    case 50..<52: steps.append(.renew(pick: choice, now: chance(20)))
    case 52..<54: steps.append(.rollBackService(pick: choice))
    case 54..<56: steps.append(.deleteService(pick: choice))
    case 56..<58: steps.append(.deleteVolume(pick: choice, now: chance(20)))
    case 58..<62: steps.append(.prune(all: chance(60)))
    case 62..<65: steps.append(.undelete(pick: choice, replaces: chance(60)))
    case 65..<67: steps.append(.adopt(pick: choice))
    case 67..<69: steps.append(.release(pick: choice))
    case 69..<73: steps.append(.move(pick: choice, to: machine))
    case 73..<76:
      let name = pick(["shop_data", "shop_files", "common", "data"])
      steps.append(.importVolume(name, on: machine, replaces: chance(60), now: chance(20)))
    case 76..<81: steps.append(lot.isMultiple(of: 4) ? .shutDown(machine) : .cutOff(machine))
    case 81..<84: steps.append(.reboot(machine, without: pick([nil, "/mnt", "/mnt", ModelDisk.volumesRoot])))
    case 84..<85: steps.append(isEveryday ? .shutDown(machine) : .rejoin(machine))
    case 85..<92: steps.append(.heal)
    case 92..<96: steps.append(isEveryday ? .shutDown(machine) : .backUp)
    case 96..<100: steps.append(.addStandby(pick: choice))
    case 100..<104: steps.append(.failOver(pick: choice, losesNode: chance(50)))
    case 104..<107: steps.append(.backUpVolumes)
    case 107..<110: steps.append(.restoreVolume(pick: choice))
    case 110..<112: steps.append(.drain(machine))
    case 112..<116: steps.append(.crash(pick: choice))
    case 116..<119: steps.append(.followChoices)
    default: steps.append(isEveryday ? .heal : .restore(pick: choice))
    }
  }

  private mutating func deploy(_ index: Int) {
    let client = DataClient(machine: pick([nil, 1, 2]), checkout: pick(["/home/a", "/mnt/b"]))
    let usesLocal = !files[index].relativePaths.isEmpty && client.machine != nil && steps.count > 10 && chance(8)
    steps.append(.deploy(files[index], client, prunes: chance(60), usesLocal: usesLocal))
  }

  private mutating func edit(_ index: Int) {
    var file = files[index]
    let position = number(0...file.services.count - 1)
    var service = file.services[position]
    let unused = Self.serviceNames.filter { name in !file.services.contains { $0.name == name } }
    switch number(0...11) {
    case 0, 1: service.mounts = mounts(adding: service.mounts.dropFirst(), for: service, in: file)
    case 2: service.mounts = mounts(adding: service.mounts.suffix(2), for: service, in: file)
    case 3, 4: if file.stack != nil, service.replicas != nil, !unused.isEmpty { service.name = pick(unused) }
    case 5, 6: if file.stack != nil, unused.count > 1 { file.services.append(newService(pick(unused), in: file)) }
    case 7: if file.services.count > 1 { file.services.remove(at: position) }
    case 8: service.image = pick(["app:1", "app:2", "db:1", "db:2"])
    case 9: if service.replicas != nil { service.replicas = number(1...Self.mostReplicas) }
    case 10: service.spreads = service.replicas != nil && !service.spreads
    default: file.machine = file.machine == nil ? number(1...Self.machines) : nil
    }
    if file.services.count == files[index].services.count { file.services[position] = service }
    files[index] = file
  }

  private mutating func newService(_ name: String, in file: DataFile) -> DataService {
    var service = DataService(name, replicas: pick([1, 1, 1, 2]), image: pick(["app:1", "app:1", "app:1", "db:1"]))
    service.hasDeployReplicas = isShared && file.stack != nil && chance(30)
    if chance(10), !file.services.contains(where: { $0.replicas == nil }) {
      service.name = file.stack == nil ? name + Self.globalService : Self.globalService
      service.replicas = nil
    }
    for _ in 0..<pick([1, 1, 2]) { service.mounts = mounts(adding: service.mounts[...], for: service, in: file) }
    return service
  }

  /// Returns the old mounts plus a random new one.
  private mutating func mounts(adding old: ArraySlice<DataMount>, for service: DataService, in file: DataFile)
    -> [DataMount]
  {
    let isGlobal = service.replicas == nil
    let isStack = file.stack != nil
    if isShared, chance(75) {
      let path = pick(ModelShare.paths)
      let long = path == ModelShare.paths.last ? DataMount.path(path) : .expects(path)
      let others = old.filter { ![.path(path), .expects(path), .reads(path)].contains($0) }
      return [pick([.path(path), .path(path), long, long, .reads(path)])] + others
    }
    let mount: DataMount =
      switch pick(kinds) {
      case 0, 1: .volume(isGlobal ? Self.globalService : pick(Self.volumeKeys))
      case 2 where !isGlobal: isStack && chance(30) ? .external("common") : .named("common")
      case 3 where isStack && isEveryday: .anonymous
      case 3 where isStack: .bindVolume(isGlobal ? Self.globalService + "device" : "device")
      case 3: .existingPath
      case 4: .anonymous
      case 5, 6: isStack && !isGlobal ? .path(pick(relativePaths)) : .anonymous
      case 7 where isStack && !isGlobal: chance(50) ? .reads(pick(relativePaths)) : .path(pick(relativePaths))
      case 8, 9: chance(50) ? .reads(pick(absolutePaths)) : .path(pick(absolutePaths))
      default: .path(pick(absolutePaths))
      }
    return [mount]
      + old.filter { $0 != mount && (file.volumeName(of: $0) ?? "") != (file.volumeName(of: mount) ?? "-") }
  }

  private mutating func number(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
  private mutating func chance(_ percent: Int) -> Bool { number(1...100) <= percent }
  private mutating func pick<Choice>(_ choices: [Choice]) -> Choice { choices[number(0...choices.count - 1)] }
}
