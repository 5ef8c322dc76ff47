import NIOConcurrencyHelpers
import Raft
import RaftTransport
import TestKit

/// A `RaftTransportUser` that records its callbacks, and can offer a snapshot.
final class RecordingUser: RaftTransportUser {
  struct State {
    var received: [Message] = []
    var unreachable: [MemberID: Int] = [:]
    var lost: [MemberID] = []
    var sent: [Bool] = []
    var stored: [Int: [UInt8]] = [:]
    var installed: [Message] = []
    /// The numbers of chunks read as the sender, and stored as the receiver.
    var reads = 0
    var stores = 0
    var mostInFlight = 0
  }

  let state = NIOLockedValueBox(State())
  private let offer: SnapshotOffer?
  private let wants: Bool
  /// Returns the number of chunks that the receiver has stored, so that the sender can count those in flight.
  private let storedThere: @Sendable () -> Int
  /// Called before a chunk is stored.
  private let willStore: @Sendable (Int) async throws -> Void

  init(
    offer: SnapshotOffer? = nil, wants: Bool = true,
    willStore: @escaping @Sendable (Int) async throws -> Void = { _ in },
    stored: @escaping @Sendable () -> Int = { 0 }
  ) {
    self.offer = offer
    self.wants = wants
    storedThere = stored
    self.willStore = willStore
  }

  subscript<Value>(_ path: any KeyPath<State, Value> & Sendable) -> Value {
    state.withLockedValue { $0[keyPath: path] }
  }

  func receive(_ messages: [Message]) { state.withLockedValue { $0.received += messages } }
  func unreachable(_ member: MemberID) { state.withLockedValue { $0.unreachable[member, default: 0] += 1 } }
  func lost(_ member: MemberID) { state.withLockedValue { $0.lost.append(member) } }
  func snapshotSent(to member: MemberID, succeeded: Bool) { state.withLockedValue { $0.sent.append(succeeded) } }

  func snapshotToSend(to member: MemberID) async throws -> SnapshotOffer {
    guard let offer else { throw CancellationError() }
    return offer
  }

  func readSnapshotChunk(_ number: Int, of offer: SnapshotOffer) async throws -> [UInt8] {
    let stored = storedThere()
    state.withLockedValue {
      $0.reads += 1
      $0.mostInFlight = max($0.mostInFlight, $0.reads - stored)
    }
    return Self.chunk(number, of: offer)
  }

  /// Resumes after the chunks that an earlier transfer stored.
  func acceptSnapshot(_ offer: SnapshotOffer) async throws -> Int {
    if !wants { throw CancellationError() }
    return state.withLockedValue { $0.stored.count }
  }

  func storeSnapshotChunk(_ number: Int, _ data: [UInt8], of offer: SnapshotOffer) async throws {
    try await willStore(number)
    state.withLockedValue {
      $0.stores += 1
      // Store a correct chunk as empty, to avoid keeping 50 MB in memory.
      $0.stored[number] = data == Self.chunk(number, of: offer) ? [] : data
    }
  }

  func receiveSnapshot(_ message: Message, _ offer: SnapshotOffer) async throws {
    state.withLockedValue { $0.installed.append(message) }
  }

  private static func chunk(_ number: Int, of offer: SnapshotOffer) -> [UInt8] {
    [UInt8](
      repeating: UInt8(truncatingIfNeeded: number), count: min(offer.chunkSize, offer.size - number * offer.chunkSize))
  }
}
