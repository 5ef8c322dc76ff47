import ClusterModel
import Glibc
import HostNetwork

/// The managers a worker knows of, and in which order it tries them.
struct ManagerDirectory: Equatable {
  /// The maximum number of manager addresses that the worker keeps.
  static let most = 64

  /// The addresses that the worker was started with. They are normally tried after the addresses in `learned`.
  let seeds: [String]
  /// The list of managers that the cluster last sent.
  private(set) var learned: [ManagerAddress] = []
  /// The addresses whose last attempt failed, each with a sequence number. A higher number is a more recent failure.
  private var failures: [String: Int] = [:]

  init(seeds: [String]) { self.seeds = seeds }

  var hasSeveral: Bool { (learned.isEmpty ? seeds.count : learned.count) > 1 }

  /// Replaces the learned managers. An empty list is ignored, since the worker could reach nobody with it.
  /// - Returns: whether the learned list changed.
  mutating func learn(_ list: [ManagerAddress]) -> Bool {
    let list = Array(list.filter { !$0.address.isEmpty && $0.address.utf8.count <= 300 }.prefix(Self.most))
    if list.isEmpty || list == learned { return false }
    learned = list
    let known = Set(list.map(\.address) + seeds)
    failures = failures.filter { known.contains($0.key) }
    return true
  }

  /// Whether the managers seem to be behind a NAT: `seed` is a public address, but the managers advertise only private
  /// addresses. If the worker tried those first, it would time out on each, and be marked down meanwhile.
  private func isBehindNAT(_ seed: String) -> Bool {
    func isPrivate(_ address: String) -> Bool {
      HostPort(address).flatMap { IPv4Address($0.host) }.map(RemoteHosts.isPrivate) ?? false
    }
    return !learned.isEmpty && learned.allSatisfy { isPrivate($0.address) } && !isPrivate(seed)
  }

  mutating func failed(_ address: String) { failures[address] = (failures.values.max() ?? 0) + 1 }
  mutating func worked(_ address: String) { failures[address] = nil }

  /// Returns each address once, in the order in which to dial:
  ///
  /// 1. Addresses that have not failed, in weighted random order. If the managers are behind a NAT, a public seed
  ///    address comes first.
  /// 2. Addresses that have failed, with the most recent failure last.
  /// 3. The last resorts: managers with weight 0, and other seeds that the cluster's list lacks.
  /// - Parameter random: returns a number in `0..<1`.
  func order(random: () -> Double) -> [String] {
    // Efraimidis and Spirakis, "Weighted random sampling with a reservoir" (2006): sorting by u^(1/weight).
    let known = learned.map {
      (address: $0.address, isLast: $0.weight <= 0, key: pow(random(), 1 / Double(max($0.weight, 1))))
    }
    let addresses = Set(learned.map(\.address))
    // The sort keys of learned addresses are below 1, so a key above 1 puts a seed address first.
    let others = seeds.filter { !addresses.contains($0) }.map { seed in
      isBehindNAT(seed) ? (address: seed, isLast: false, key: 1 + random()) : (seed, !learned.isEmpty, random())
    }
    return (known + others).sorted { left, right in
      let (a, b) = (failures[left.address] ?? 0, failures[right.address] ?? 0)
      if left.isLast != right.isLast { return right.isLast }
      if a != b { return a < b }
      return left.key > right.key
    }.map(\.address)
  }
}
