import CLinux
import ClusterModel
import FoundationEssentials
import Glibc
import OCI
import Sockets

extension NodeFacts {
  /// Gathers the facts about this node and about the containerd that listens on `socketPath`.
  static func probe(socketPath: String) -> NodeFacts {
    let daemon = peerPID(socketPath).map { "/proc/\($0)" } ?? "/proc/self"
    let status = fileText(daemon + "/status") ?? ""
    let mask = status.split(separator: "\n").first { $0.hasPrefix("CapEff:") }?.split(whereSeparator: \.isWhitespace)
      .last
    let capabilities =
      mask.flatMap { UInt64($0, radix: 16) }.map(CapabilitySet.names(inMask:)) ?? Set(CapabilitySet.all)
    let groups = IDMap(fileText(daemon + "/gid_map") ?? "")
    // Raising a hard limit needs this capability in the machine's initial user namespace.
    let mayRaise = capabilities.contains("CAP_SYS_RESOURCE") && groups.isComplete
    let isV2 = access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0
    return NodeFacts(
      architecture: Platform.current.architecture,
      cgroupV2: isV2,
      missingControls: ResourceControl.missing(),
      hardLimits: hardLimits(fileText(daemon + "/limits") ?? "", mayRaise: mayRaise),
      capabilities: capabilities,
      minimumOOMScoreAdjust: mayRaise
        ? -1000 : (fileText(daemon + "/oom_score_adj").flatMap { Int($0.filter { !$0.isWhitespace }) } ?? 0),
      initProgram: initProgram(),
      hasRecursiveReadOnly: clinux_has_mount_setattr(), highestGroupID: groups.highestID)
  }

  /// Looks up a container's devices. The CDI files are read each time, as a driver update rewrites them.
  mutating func findDevices(_ wanted: [String]) throws {
    let names = wanted.filter(CDIName.isValid)
    if !names.isEmpty { cdiEdits = try CDIRegistry().edits(for: names) }
    let sources = cdiEdits.flatMap { $0.mounts ?? [] }.map(\.hostPath)
    if let gone = sources.first(where: { $0.hasPrefix("/") && access($0, F_OK) != 0 }) {
      throw WarrenError(
        .failedPrecondition,
        "there is no \(gone) on this node, although a CDI file names it; have the vendor's tool write the file again")
    }
    let paths = try wanted.filter { !names.contains($0) }.map { try DeviceMapping($0).host }
    for path in paths + cdiEdits.flatMap({ $0.deviceNodes ?? [] }).map(\.source) {
      devices[path] = Self.devices(at: path)
    }
  }

  /// Returns the device at `path`, or all devices below `path` if it is a folder. The results have their host paths.
  static func devices(at path: String) -> [RuntimeSpec.Device] {
    var file = clinux_file()
    guard clinux_stat(path, &file) else { return [] }
    let type: String
    switch file.mode & S_IFMT {
    case S_IFCHR: type = "c"
    case S_IFBLK: type = "b"
    case S_IFDIR:
      // Skip links to folders, such as /dev/fd, which may point anywhere or form a loop.
      return fileNames(in: path).sorted().map { "\(path)/\($0)" }.filter { !isLinkToFolder($0) }.flatMap(devices(at:))
    default: return []
    }
    return [
      .init(
        path: path, type: type, major: Int64(file.major), minor: Int64(file.minor),
        fileMode: file.mode & 0o7777, uid: file.uid, gid: file.gid)
    ]
  }

  private static func isLinkToFolder(_ path: String) -> Bool {
    var file = clinux_file()
    guard clinux_lstat(path, &file), file.mode & S_IFMT == S_IFLNK else { return false }
    return clinux_stat(path, &file) && file.mode & S_IFMT == S_IFDIR
  }

  /// The node's devices, except links and the devices that are created separately for each container.
  static func allDevices(in folder: String = "/dev") -> [RuntimeSpec.Device] {
    let names = fileNames(in: folder).sorted()
    return names.filter { !["pts", "ptmx", "console", "shm", "mqueue"].contains($0) }.flatMap {
      name -> [RuntimeSpec.Device] in
      var file = clinux_file()
      guard clinux_lstat("\(folder)/\(name)", &file), file.mode & S_IFMT != S_IFLNK else { return [] }
      return file.mode & S_IFMT == S_IFDIR ? allDevices(in: "\(folder)/\(name)") : devices(at: "\(folder)/\(name)")
    }
  }

  /// The pid of the process that listens on the socket. That process is containerd, the ancestor of the containers.
  static func peerPID(_ socketPath: String) -> Int32? {
    guard let socket = try? Socket(AF_UNIX, .stream) else { return nil }
    do { try socket.connect(to: RawAddress(path: socketPath)) } catch { return nil }
    // struct ucred: pid, uid, gid.
    var credentials: (Int32, UInt32, UInt32) = (0, 0, 0)
    var length = socklen_t(MemoryLayout.size(ofValue: credentials))
    let result = withExtendedLifetime(socket) {
      getsockopt($0.descriptor, SOL_SOCKET, SO_PEERCRED, &credentials, &length)
    }
    return result == 0 && credentials.0 > 0 ? credentials.0 : nil
  }

  /// - Parameter limits: the content of `/proc/<pid>/limits`.
  static func hardLimits(_ limits: String, mayRaise: Bool) -> [String: UInt64] {
    var result: [String: UInt64] = [:]
    let lines = limits.split(separator: "\n")
    for (label, type) in limitNames {
      let line = lines.first { $0.hasPrefix(label) }
      let hard = line?.dropFirst(label.count).split(separator: " ").dropFirst().first
      result[type] = mayRaise ? .max : hard.flatMap { UInt64($0) } ?? .max
    }
    // `fs.nr_open` limits the number of open files, even for a privileged process.
    let openable = fileText("/proc/sys/fs/nr_open").flatMap { UInt64($0.filter { !$0.isWhitespace }) } ?? 1_048_576
    result["RLIMIT_NOFILE"] = min(result["RLIMIT_NOFILE"] ?? .max, openable)
    return result
  }

  private static let limitNames = [
    "Max cpu time": "RLIMIT_CPU", "Max file size": "RLIMIT_FSIZE", "Max data size": "RLIMIT_DATA",
    "Max stack size": "RLIMIT_STACK",
    "Max core file size": "RLIMIT_CORE", "Max resident set": "RLIMIT_RSS", "Max processes": "RLIMIT_NPROC",
    "Max open files": "RLIMIT_NOFILE",
    "Max locked memory": "RLIMIT_MEMLOCK", "Max address space": "RLIMIT_AS", "Max file locks": "RLIMIT_LOCKS",
    "Max pending signals": "RLIMIT_SIGPENDING", "Max msgqueue size": "RLIMIT_MSGQUEUE",
    "Max nice priority": "RLIMIT_NICE",
    "Max realtime priority": "RLIMIT_RTPRIO", "Max realtime timeout": "RLIMIT_RTTIME",
  ]

  /// Finds an init program. It must be statically linked, because an image may lack this node's libraries.
  private static func initProgram() -> String? {
    let folders = [
      "/usr/local/bin", "/usr/bin", "/usr/local/libexec", "/usr/libexec", "/usr/libexec/docker", "/usr/libexec/podman",
      "/sbin", "/bin",
    ]
    let names = ["docker-init", "tini-static", "catatonit", "tini"]
    return names.flatMap { name in folders.map { "\($0)/\(name)" } }.first { access($0, X_OK) == 0 && isStatic($0) }
  }

  /// Whether an ELF file is statically linked, that is, whether it has no interpreter header.
  private static func isStatic(_ path: String) -> Bool {
    // Map the file into memory, because only its headers are read.
    guard let bytes = try? Data(contentsOf: URL(filePath: path), options: .alwaysMapped),
      bytes.starts(with: [0x7f, 0x45, 0x4c, 0x46, 2])
    else { return false }
    func number(_ offset: Int, _ size: Int) -> Int {
      guard offset + size <= bytes.count else { return 0 }
      return bytes[offset..<offset + size].reversed().reduce(0) { $0 << 8 | Int($1) }
    }
    let (table, entrySize, entries) = (number(0x20, 8), number(0x36, 2), number(0x38, 2))
    return entries > 0 && !(0..<entries).contains { number(table + $0 * entrySize, 4) == 3 }
  }
}
