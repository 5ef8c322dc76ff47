package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import Consensus
import Dispatch
import FoundationEssentials
package import Logging
import NIOConcurrencyHelpers
package import Raft
package import RaftTransport
import ServiceLifecycle

/// This manager's list of all managers and their addresses.
///
/// The list comes from the store, and from what members announce when they connect, so a changed address is known
/// before it can be stored. At startup the list is read from a file, because the manager must reach its peers before
/// its store can catch up.
package final class PeerBook: Sendable {
  package struct Entry: Codable, Sendable, Hashable {
    package var node: String
    package var member: UInt64
    /// The address as `host:port`.
    package var raftAddress: String
    package var apiAddress: String

    /// Fails for a node without a Raft member ID. A manager that is being removed keeps its ID, and its vote, until the
    /// removal is complete.
    package init?(_ node: ClusterNode) {
      guard node.memberID != 0 else { return nil }
      self.node = node.id.rawValue
      member = node.memberID
      raftAddress = node.raftAddress
      apiAddress = node.apiAddress
    }

    package init(node: NodeID, member: UInt64, raftAddress: String, apiAddress: String) {
      self.node = node.rawValue
      self.member = member
      self.raftAddress = raftAddress
      self.apiAddress = apiAddress
    }

    package var memberID: MemberID { MemberID(rawValue: member) }
    package var nodeID: NodeID { NodeID(node) }
  }

  /// A new address that a member has announced. It overrides the stored address until the stored address changes.
  private struct Announcement {
    var address: HostPort
    var instead: String
  }

  private struct State {
    var entries: [Entry]
    var announced: [MemberID: Announcement] = [:]
    var user: (member: RaftMember, transport: any RaftTransport)?
    var former: [Cluster.FormerManager] = []
  }

  private let file: PrivateFile
  private let logger: Logger
  private let state: NIOLockedValueBox<State>
  /// The file is written on this queue, so that the threads that handle Raft messages never wait for the disk.
  let writer = DispatchQueue(label: "warren.managers")

  /// - Throws: `dataLoss` when the file cannot be read.
  package init(dataDirectory: String, logger: Logger) throws {
    file = PrivateFile(Self.path(in: dataDirectory))
    self.logger = logger
    var entries: [Entry] = []
    if let bytes = try file.read() {
      do { entries = try JSONDecoder().decode([Entry].self, from: Data(bytes)) } catch {
        throw WarrenError(
          .dataLoss,
          "\(file.path) cannot be read; restore a copy of it from another manager of this cluster, or rejoin this one",
          cause: error)
      }
    }
    state = NIOLockedValueBox(State(entries: entries))
  }

  private static func path(in dataDirectory: String) -> String { "\(dataDirectory)/managers.json" }

  /// Writes the initial file for a node that is becoming a manager. `entries` includes that node.
  package static func write(_ entries: [Entry], dataDirectory: String) throws {
    try PrivateFile(path(in: dataDirectory)).write(try PrivateFile.json(entries))
  }

  package var entries: [Entry] { state.withLockedValue { $0.entries } }
  package func member(of node: NodeID) -> MemberID? { entries.first { $0.nodeID == node }?.memberID }
  package func entry(of member: MemberID) -> Entry? { entries.first { $0.memberID == member } }

  /// Passes the book's addresses and names to the transport and the Raft member, now and after every change.
  package func attach(to member: RaftMember, _ transport: any RaftTransport) {
    state.withLockedValue { state in
      state.user = (member, transport)
      tell(state)
    }
  }

  /// Adopts another manager's list until the store has a newer list. Returns once the file is written.
  package func learn(_ entries: [Entry]) {
    state.withLockedValue { state in
      if entries == state.entries { return }
      state.entries = entries
      keep(state)
    }
    writer.sync {}
  }

  /// Records the address that a member has announced. Does not wait for the file to be written.
  package func moved(_ member: MemberID, to address: HostPort) {
    state.withLockedValue { state in
      guard let place = state.entries.firstIndex(where: { $0.memberID == member }),
        state.entries[place].raftAddress != address.description
      else {
        return
      }
      logger.notice(
        "manager.moved",
        metadata: [
          "node": "\(state.entries[place].node)", "from": "\(state.entries[place].raftAddress)", "to": "\(address)",
        ])
      state.announced[member] = Announcement(
        address: address, instead: state.announced[member]?.instead ?? state.entries[place].raftAddress)
      state.entries[place].raftAddress = address.description
      keep(state)
    }
  }

  /// Adopts the list of managers in `nodes`. Calls must pass store states in order. Returns once the file is written.
  /// - Parameter former: the managers from before a recovery or restore.
  func update(from nodes: some Sequence<ClusterNode>, former: [Cluster.FormerManager] = []) {
    let stored = nodes.compactMap(Entry.init).sorted(on: \.member)
    if stored.isEmpty { return }
    // Former managers are told that they were superseded. Skip any whose address now belongs to a current manager,
    // which would otherwise receive that message.
    let former = former.filter { gone in !stored.contains { $0.raftAddress == gone.raftAddress } }
    state.withLockedValue { state in
      let isNews = state.former != former
      state.former = former
      defer { if isNews { tell(state) } }
      var entries = stored
      for (place, entry) in stored.enumerated() {
        guard let announcement = state.announced[entry.memberID] else { continue }
        if entry.raftAddress == announcement.instead {
          entries[place].raftAddress = announcement.address.description
        } else {
          state.announced[entry.memberID] = nil
        }
      }
      if entries == state.entries { return }
      state.entries = entries
      keep(state)
    }
    writer.sync {}
  }

  private func keep(_ state: State) {
    tell(state)
    writer.async { self.save() }
  }

  /// Writes the current entries, not those from when the write was queued, so the last write is always the newest.
  private func save() {
    do { try file.write(try PrivateFile.json(entries)) } catch {
      logger.error("managers.not-kept", metadata: ["file": "\(file.path)", "error": "\(error)"])
    }
  }

  private func tell(_ state: State) {
    guard let (member, transport) = state.user else { return }
    var addresses: [MemberID: HostPort] = [:]
    for entry in state.entries { addresses[entry.memberID] = HostPort(entry.raftAddress) }
    let former = state.former.compactMap { gone in
      HostPort(gone.raftAddress).map { (MemberID(rawValue: gone.memberID), $0) }
    }
    transport.setPeers(addresses, former: Dictionary(former) { $1 })
    member.setNames(Dictionary(state.entries.map { ($0.memberID, "\($0.node) (\($0.raftAddress))") }) { $1 })
  }
}

/// Keeps a `PeerBook` in sync with the store.
package struct PeerBookKeeper: Service {
  let book: PeerBook
  let store: ClusterStore
  let log: any ReplicatedLog

  package init(book: PeerBook, store: ClusterStore, log: any ReplicatedLog) {
    self.book = book
    self.store = store
    self.log = log
  }

  package func run() async throws {
    await cancelWhenGracefulShutdown {
      // Wait until the store has caught up, because until then the `PeerBook` is more recent. `readBarrier` itself
      // waits for a leader. The sleep only avoids a busy loop if the call fails immediately.
      while !Task.isCancelled, (try? await log.readBarrier()) == nil { try? await Task.sleep(for: .seconds(1)) }
      await store.follow([.node]) { book.update(from: $0.nodes, former: $0.cluster?.formerManagers ?? []) }
    }
  }
}
