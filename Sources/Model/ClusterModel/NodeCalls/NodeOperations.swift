/// The calls that a manager makes to a node, apart from assignments: logs, exec, images, peers, usage and volumes.
///
/// The worker implements them. A manager calls the worker of its own node directly, and others over the network.
package protocol NodeOperations: VolumeOperations, ContainerOperations, UpdateOperations, SpareOperations {
  /// Log lines of one task, oldest first, in batches of those that are at hand. With `follow` the stream stays open
  /// until the task is gone or the reader stops.
  func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<[LogLine], any Error>
  /// Runs a command in a running task. The stream ends after `.exit`. An empty command instead attaches to a one-off
  /// task that is waiting for its client.
  func exec(in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>) async throws -> AsyncThrowingStream<
    ExecOutput, any Error
  >

  func listImages() async throws -> [NodeImage]
  /// Reads an OCI layout or `docker save` archive (tar, optionally gzip or zstd).
  func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage]
  /// Whether the node already has this layer, so that an archive may leave it out.
  func hasLayer(_ digest: String) async throws -> Bool
  /// Streams an OCI layout archive of an image that was loaded on this node, not pulled. The image is read only when
  /// the stream is consumed.
  /// - Throws: `notFound` when the node has no such image.
  func exportImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error>
  /// - Parameter login: the cluster's login for the image's registry.
  func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<
    PullProgress, any Error
  >
  /// Whether the image exists for the node's platform. The call pulls nothing.
  func hasPlatform(of reference: String, login: RegistryLogin?) async throws -> Bool

  /// Removes the images that no task of this node uses.
  /// - Parameter references: the images to consider; empty for all.
  /// - Returns: the references removed, and the bytes freed in content and in unpacked layers.
  func pruneImages(only references: [String]) async throws -> (references: [String], freedBytes: Int64)
  /// Removes the layers that failed pulls have left, and returns the bytes freed.
  func pruneDownloads() async throws -> Int64

  /// How the node reaches the other nodes of the mesh.
  func listPeers() async throws -> [MeshPeerStatus]
  /// Checks that this node can reach other nodes on their fallback ports (`OwnPort.secondPort`). A probe of this node's
  /// own WireGuard port instead makes the node listen on that port for a while, so that others can probe it.
  /// - Returns: the probes that failed.
  func probePorts(_ probes: [PortProbe]) async throws -> [PortProbe]
  /// Looks for the address on the node's LANs, which takes up to three seconds.
  func probeAddress(_ ip: IPv4Address) async throws -> AddressProbe
  /// The resource usage of the machine, and of each running task.
  func usage() async throws -> [ResourceUsage]
  /// The usage that the node has recorded.
  func usageHistory(_ query: UsageQuery) async throws -> [UsageSeries]
  /// Measures what uses the space on the node's disks. It writes nothing.
  func measureDisks(_ query: DiskQuery) async throws -> DiskReport
}

package struct LogQuery: Sendable, Equatable {
  package var follow: Bool
  /// The number of lines from the end of the log. Nil means all lines.
  package var tail: Int?
  package var since: Timestamp?
  /// The log ends before the first line of this time or later. `tail` counts from there.
  package var until: Timestamp?

  package init(follow: Bool = false, tail: Int? = nil, since: Timestamp? = nil, until: Timestamp? = nil) {
    self.follow = follow
    self.tail = tail
    self.since = since
    self.until = until
  }
}

package struct LogLine: Sendable, Equatable {
  package enum Stream: UInt8, Sendable { case stdout = 1, stderr }

  package var at: Timestamp
  package var stream: Stream
  /// The line without its line feed. It need not be valid UTF-8.
  package var bytes: [UInt8]

  package init(at: Timestamp, stream: Stream, bytes: [UInt8]) {
    self.at = at
    self.stream = stream
    self.bytes = bytes
  }

  /// Whether the line says why others are missing, and is not a container's output.
  package var isNotice: Bool { at == .epoch }
}

package struct ExecCommand: Sendable, Equatable {
  package var arguments: [String]
  package var env: [String] = []
  package var workingDirectory = ""
  package var user = ""
  package var tty = false
  package var size: TerminalSize?
  /// Whether the command runs detached: its output is discarded, and the caller does not wait for it to end.
  package var isDetached = false
  /// If set, no command runs: the input and output are those of a TCP connection to this port of the task.
  package var port: UInt16?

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

package struct PullProgress: Sendable, Equatable {
  package var message: String
  package var doneBytes: Int64
  package var totalBytes: Int64
  /// The pulled image. Set only in the last progress message.
  package var image: NodeImage?
  /// Whether a request to the registry is being retried; `message` says why.
  package var isRetry = false

  package init(message: String, doneBytes: Int64 = 0, totalBytes: Int64 = 0, image: NodeImage? = nil) {
    self.message = message
    self.doneBytes = doneBytes
    self.totalBytes = totalBytes
    self.image = image
  }
}
