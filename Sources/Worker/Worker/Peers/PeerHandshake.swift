import ClusterModel
import Crypto
import Foundation

/// A handshake in which both ends prove that they have a standby group's key. Encryption is left to WireGuard.
///
///     client: purpose, nonce, group
///     server: nonce
///     client: HMAC("client", both messages)
///     server: HMAC("server", both messages), or nothing to refuse
struct PeerHandshake: Sendable {
  /// The protocol that follows the handshake. An incompatible change to a protocol needs a new case.
  enum Purpose: UInt8, Sendable {
    case request = 1
    /// The control messages for sending one copy of the data.
    case replication
    /// The data stream of one rsync run.
    case files
    /// The reports of a standby server's node. 0.8.0 used 4 and 5 for another protocol.
    case wal = 6
    /// The connection of a standby server to its primary.
    case database
  }

  private static let nonceBytes = 32
  private static let mostBytes = 256

  let purpose: Purpose
  let group: String

  func offer(on connection: PeerConnection, key: [UInt8]) async throws {
    let hello = [purpose.rawValue] + Self.nonce() + Array(group.utf8)
    try await connection.send(hello)
    let transcript = hello + (try await connection.receive(atMost: Self.nonceBytes))
    try await connection.send(Self.proof(by: "client", of: transcript, key: key))
    if Self.isValid(try await connection.receive(atMost: Self.mostBytes), by: "server", of: transcript, key: key) {
      return
    }
    throw WarrenError(.unavailable, "the other node does not know this standby; check that it reaches a manager")
  }

  /// - Returns: nil when the client was refused.
  static func accept(on connection: PeerConnection, key: (String) -> [UInt8]?) async throws -> PeerHandshake? {
    let hello = try await connection.receive(atMost: mostBytes)
    guard hello.count > nonceBytes, let purpose = Purpose(rawValue: hello[0]) else { return nil }
    let group = String(decoding: hello.dropFirst(1 + nonceBytes), as: UTF8.self)
    let nonce = nonce()
    try await connection.send(nonce)
    let offered = try await connection.receive(atMost: mostBytes)
    guard let key = key(group), isValid(offered, by: "client", of: hello + nonce, key: key) else {
      try await connection.send([])
      return nil
    }
    try await connection.send(proof(by: "server", of: hello + nonce, key: key))
    return PeerHandshake(purpose: purpose, group: group)
  }

  private static func nonce() -> [UInt8] { SymmetricKey(size: .bits256).withUnsafeBytes { Array($0) } }

  private static func proof(by role: String, of transcript: [UInt8], key: [UInt8]) -> [UInt8] {
    Array(HMAC<SHA256>.authenticationCode(for: Array(role.utf8) + transcript, using: SymmetricKey(data: key)))
  }

  private static func isValid(_ proof: [UInt8], by role: String, of transcript: [UInt8], key: [UInt8]) -> Bool {
    let message = Array(role.utf8) + transcript
    return !key.isEmpty
      && HMAC<SHA256>.isValidAuthenticationCode(proof, authenticating: message, using: SymmetricKey(data: key))
  }
}
