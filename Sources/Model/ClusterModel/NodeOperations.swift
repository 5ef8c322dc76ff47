/// What a manager asks of the node a task runs on, beyond assignments: logs, exec, images, peers, usage, volumes.
///
/// The worker implements it; on one node the manager calls it directly, across nodes it will go over the network.
package protocol NodeOperations: VolumeOperations, ContainerOperations {
  /// Log lines of one task, oldest first; with `follow` the stream stays open until the task is gone or the reader
  /// stops.
  func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<LogLine, any Error>
  /// Runs a command in a running task. The stream ends after `.exit`.
  /// A command without arguments attaches to a run that waits for its client.
  func exec(in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>) async throws -> AsyncThrowingStream<
    ExecOutput, any Error
  >

  func listImages() async throws -> [NodeImage]
  /// Reads an OCI layout or `docker save` archive (tar, optionally gzip or zstd).
  func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage]
  /// Whether an archive may leave this layer out.
  func hasLayer(_ digest: String) async throws -> Bool
  /// An OCI layout archive of an image that was loaded on this node, not pulled. Nothing is read before the stream is.
  /// - Throws: `notFound` when it has no such image.
  func exportImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error>
  /// - Parameter login: the cluster's, for the image's registry.
  func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<
    PullProgress, any Error
  >
  /// Removes images that no task of this node uses. Returns the references removed and the bytes freed: of their
  /// content, and of what was unpacked from it.
  /// - Parameter references: empty for all.
  func pruneImages(only references: [String]) async throws -> (references: [String], freedBytes: Int64)

  /// How the node reaches the other nodes of the mesh.
  func listPeers() async throws -> [MeshPeerStatus]
  /// Tries the second ports of other nodes. A probe of the node's own mesh port makes it answer there for a while.
  /// - Returns: those that it does not reach.
  func probePorts(_ probes: [PortProbe]) async throws -> [PortProbe]
  /// Looks for the address on the node's LANs, which takes up to three seconds.
  func probeAddress(_ ip: IPv4Address) async throws -> AddressProbe
  /// Of the machine, and of each running task.
  func usage() async throws -> [ResourceUsage]
}

package struct LogQuery: Sendable, Equatable {
  package var follow: Bool
  /// Lines from the end; nil means all.
  package var tail: Int?
  package var since: Timestamp?

  package init(follow: Bool = false, tail: Int? = nil, since: Timestamp? = nil) {
    self.follow = follow
    self.tail = tail
    self.since = since
  }
}

package struct LogLine: Sendable, Equatable {
  package enum Stream: UInt8, Sendable { case stdout = 1, stderr }

  package var at: Timestamp
  package var stream: Stream
  /// Without its line feed; any bytes.
  package var bytes: [UInt8]

  package init(at: Timestamp, stream: Stream, bytes: [UInt8]) {
    self.at = at
    self.stream = stream
    self.bytes = bytes
  }
}

package struct ExecCommand: Sendable, Equatable {
  package var arguments: [String]
  package var env: [String] = []
  package var workingDirectory = ""
  package var user = ""
  package var tty = false
  package var size: TerminalSize?
  /// Its output is dropped, and the caller does not wait for its end.
  package var isDetached = false

  package init(arguments: [String]) { self.arguments = arguments }
}

package struct TerminalSize: Sendable, Equatable {
  package var columns: UInt32
  package var rows: UInt32

  package init(columns: UInt32, rows: UInt32) {
    self.columns = columns
    self.rows = rows
  }
}

package enum ExecInput: Sendable, Equatable {
  case stdin([UInt8])
  case resize(TerminalSize)
  case stdinClosed
}

package enum ExecOutput: Sendable, Equatable {
  case stdout([UInt8])
  case stderr([UInt8])
  case exit(Int32)
}

package struct NodeImage: Sendable, Equatable {
  package var reference: String
  package var digest: String
  package var sizeBytes: Int64
  package var createdAt: Timestamp
  package var inUse: Bool

  package init(reference: String, digest: String, sizeBytes: Int64, createdAt: Timestamp, inUse: Bool = false) {
    self.reference = reference
    self.digest = digest
    self.sizeBytes = sizeBytes
    self.createdAt = createdAt
    self.inUse = inUse
  }
}

package struct PullProgress: Sendable, Equatable {
  package var message: String
  package var doneBytes: Int64
  package var totalBytes: Int64
  /// Set on the last one.
  package var image: NodeImage?
  /// `message` says why a request is repeated. Known on the pulling node only.
  package var isRetry = false

  package init(message: String, doneBytes: Int64 = 0, totalBytes: Int64 = 0, image: NodeImage? = nil) {
    self.message = message
    self.doneBytes = doneBytes
    self.totalBytes = totalBytes
    self.image = image
  }
}
