// swift-tools-version: 6.2
import Foundation
import PackageDescription

/// scripts/swift.sh sets WARREN_STRICT=1, which makes each warning of our own targets an error in debug builds.
let strict = ProcessInfo.processInfo.environment["WARREN_STRICT"] == "1"
let settings: [SwiftSetting] =
  [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    // In Swift 6.3.1 this pass releases a value twice: docs/adr/0002-binary-size.md.
    .unsafeFlags(["-Xllvm", "-sil-disable-pass=loop-invariant-code-motion"], .when(configuration: .release)),
  ] + (strict ? [.treatAllWarnings(as: .error, .when(configuration: .debug))] : [])

// docs/adr/0002-binary-size.md
let small: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]
// For generated messages, which check each field of their storage as they copy or write it.
let uncheckedAccess: [SwiftSetting] = [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))]
let releaseLinking = [
  "-use-ld=lld",
  // Sources/Support/CLinux/OldSymbols.c
  "-Xlinker", "--wrap=hypot", "-Xlinker", "--wrap=hypotf",
  "-Xlinker", "--wrap=_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE",
]
let packaging = ["control", "postinst", "postrm", "prerm", "warren.service", "follow.service", "follow.timer"]
let dashboardAssets = [
  "index.html", "icon.svg", "touch.png", "manifest.json", "style.css", "actions.js", "advice.js", "ansi.js", "app.js",
  "chart.js", "charts.js", "dom.js", "lists.js", "logbuffer.js", "login.js", "logpane.js", "logs.js", "network.js",
  "nodes.js", "overview.js", "placement.js", "problems.js", "scales.js", "server.js", "services.js", "stacks.js",
  "state.js", "widgets.js",
]

extension Target.Dependency {
  static let argumentParser = product(name: "ArgumentParser", package: "swift-argument-parser")
  static let asn1 = product(name: "SwiftASN1", package: "swift-asn1")
  static let asyncAlgorithms = product(name: "AsyncAlgorithms", package: "swift-async-algorithms")
  static let asyncHTTPClient = product(name: "AsyncHTTPClient", package: "async-http-client")
  static let collections = product(name: "HashTreeCollections", package: "swift-collections")
  static let deque = product(name: "DequeModule", package: "swift-collections")
  static let crypto = product(name: "Crypto", package: "swift-crypto")
  static let cryptoExtras = product(name: "CryptoExtras", package: "swift-crypto")
  static let grpc = product(name: "GRPCCore", package: "grpc-swift-2")
  static let grpcTransport = product(name: "GRPCNIOTransportHTTP2Posix", package: "grpc-swift-nio-transport")
  static let grpcProtobuf = product(name: "GRPCProtobuf", package: "grpc-swift-protobuf")
  static let grdb = product(name: "GRDB", package: "GRDB.swift")
  static let hummingbird = product(name: "HummingbirdCore", package: "hummingbird")
  static let httpTypes = product(name: "HTTPTypes", package: "swift-http-types")
  static let lifecycle = product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
  static let logging = product(name: "Logging", package: "swift-log")
  static let metrics = product(name: "Metrics", package: "swift-metrics")
  static let metricsTestKit = product(name: "MetricsTestKit", package: "swift-metrics")
  static let coreMetrics = product(name: "CoreMetrics", package: "swift-metrics")
  static let nioCore = product(name: "NIOCore", package: "swift-nio")
  static let nioEmbedded = product(name: "NIOEmbedded", package: "swift-nio")
  static let nioPosix = product(name: "NIOPosix", package: "swift-nio")
  static let nioConcurrency = product(name: "NIOConcurrencyHelpers", package: "swift-nio")
  static let nioHTTP1 = product(name: "NIOHTTP1", package: "swift-nio")
  static let nioHPACK = product(name: "NIOHPACK", package: "swift-nio-http2")
  static let nioHTTP2 = product(name: "NIOHTTP2", package: "swift-nio-http2")
  static let nioFileSystem = product(name: "_NIOFileSystem", package: "swift-nio")
  static let nioSSL = product(name: "NIOSSL", package: "swift-nio-ssl")
  static let nioTLS = product(name: "NIOTLS", package: "swift-nio")
  static let protobuf = product(name: "SwiftProtobuf", package: "swift-protobuf")
  static let sqlite = product(name: "GRDBSQLite", package: "GRDB.swift")
  static let subprocess = product(name: "Subprocess", package: "swift-subprocess")
  static let systemPackage = product(name: "SystemPackage", package: "swift-system")
  static let toml = product(name: "TOMLKit", package: "TOMLKit")
  static let x509 = product(name: "X509", package: "swift-certificates")
  static let yams = product(name: "Yams", package: "Yams")
}

/// SwiftPM warns of a package that no target uses. These are listed only to pin them, so their condition never holds.
let pinnedOnly: [Target.Dependency] = [
  ("Algorithms", "swift-algorithms"), ("Atomics", "swift-atomics"), ("Configuration", "swift-configuration"),
  ("Tracing", "swift-distributed-tracing"), ("StructuredFieldValues", "swift-http-structured-headers"),
  ("NIOExtras", "swift-nio-extras"), ("NIOTransportServices", "swift-nio-transport-services"),
  ("RealModule", "swift-numerics"), ("ServiceContextModule", "swift-service-context"),
].map { .product(name: $0, package: $1, condition: .when(platforms: [.windows])) }

/// A target is named after the last component of its path.
func targetName(_ path: String) -> String { URL(fileURLWithPath: path).lastPathComponent }

func library(
  _ path: String, _ dependencies: [Target.Dependency] = [], _ more: [SwiftSetting] = [], resources: [Resource]? = nil
) -> Target {
  .target(
    name: targetName(path), dependencies: dependencies, path: "Sources/\(path)", resources: resources,
    swiftSettings: settings + more)
}

func testLibrary(_ path: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: targetName(path), dependencies: dependencies, path: "Tests/\(path)", swiftSettings: settings)
}

func testProgram(_ path: String, _ dependencies: [Target.Dependency]) -> Target {
  .executableTarget(name: targetName(path), dependencies: dependencies, path: "Tests/\(path)", swiftSettings: settings)
}

func tests(_ path: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
  .testTarget(
    name: targetName(path), dependencies: dependencies, path: "Tests/\(path)", exclude: exclude, swiftSettings: settings
  )
}

let package = Package(
  name: "warren",
  platforms: [.macOS(.v15)],
  products: [.executable(name: "warren", targets: ["warren"])],
  // Exact versions, so that every build has the libraries that were tested. CONTRIBUTING.md says how to raise one.
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
    .package(url: "https://github.com/apple/swift-asn1.git", exact: "1.7.4"),
    .package(url: "https://github.com/apple/swift-async-algorithms.git", exact: "1.1.4"),
    .package(url: "https://github.com/apple/swift-certificates.git", exact: "1.21.1"),
    .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
    .package(url: "https://github.com/apple/swift-crypto", exact: "4.5.2"),
    .package(url: "https://github.com/apple/swift-http-types.git", exact: "1.8.0"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/apple/swift-metrics", exact: "2.13.0"),
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-http2.git", exact: "1.46.0"),
    .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
    .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0"),
    .package(url: "https://github.com/apple/swift-system", exact: "1.8.1"),
    .package(url: "https://github.com/groue/GRDB.swift", exact: "7.10.0"),
    .package(url: "https://github.com/grpc/grpc-swift-2", exact: "2.4.3"),
    .package(url: "https://github.com/grpc/grpc-swift-nio-transport", exact: "2.9.2"),
    .package(url: "https://github.com/grpc/grpc-swift-protobuf", exact: "2.4.1"),
    .package(url: "https://github.com/hummingbird-project/hummingbird.git", exact: "2.28.1", traits: []),
    .package(url: "https://github.com/jpsim/Yams", exact: "6.2.2"),
    .package(url: "https://github.com/LebJe/TOMLKit", exact: "0.6.0"),
    .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
    .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
    .package(url: "https://github.com/swiftlang/swift-subprocess", exact: "1.0.2", traits: []),

    // The dependencies of those above.
    .package(url: "https://github.com/apple/swift-algorithms.git", exact: "1.2.1"),
    .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
    .package(url: "https://github.com/apple/swift-configuration.git", exact: "1.4.0", traits: []),
    .package(url: "https://github.com/apple/swift-distributed-tracing.git", exact: "1.7.3"),
    .package(url: "https://github.com/apple/swift-http-structured-headers.git", exact: "1.7.0"),
    .package(url: "https://github.com/apple/swift-nio-extras.git", exact: "1.35.2"),
    .package(url: "https://github.com/apple/swift-nio-transport-services.git", exact: "1.28.0"),
    .package(url: "https://github.com/apple/swift-numerics.git", exact: "1.1.1"),
    .package(url: "https://github.com/apple/swift-service-context.git", exact: "1.5.1"),
  ],
  targets: [
    // In the order of ARCHITECTURE.md. TargetDependencyTests checks which group may import which.
    library("Model/ClusterModel"),
    library("Model/DockerObjects", ["ClusterModel", .crypto], small),
    library("Model/OCI", ["ClusterModel"]),
    library("Model/Orchestration", ["ClusterModel"]),

    library("Support/ChildProcess", ["ClusterModel", .subprocess, .systemPackage]),
    .target(name: "CLinux", path: "Sources/Support/CLinux"),
    library("Support/DiskReserve", ["CLinux", .grdb, .sqlite], small),
    library("Support/FileCopy", ["ClusterModel", .systemPackage]),
    library(
      "Support/ImageArchives", ["ChildProcess", "ClusterModel", "OCI", .asyncAlgorithms, .crypto, .nioCore], small),
    .target(name: "CLogWriter", path: "Sources/Support/CLogWriter"),
    library("Support/LogFiles", ["CLinux", "CLogWriter", "ClusterModel"]),
    library("Support/Listeners", ["ClusterModel", .nioCore, .nioPosix]),
    library("Support/HTTPServing", [.httpTypes, .hummingbird, .logging, .nioCore, .nioPosix], small),
    library("Support/ProgramSupport", ["ClusterModel"]),
    library("Support/RegistryHosts", ["ClusterModel", .toml]),
    library("Support/Restic", ["ChildProcess", "ClusterModel", .crypto, .cryptoExtras], small),

    library("API/GRPCSupport", ["ClusterModel", .grpc, .nioCore]),
    library("API/WarrenProto", [.grpc, .grpcProtobuf, .protobuf], uncheckedAccess),
    library(
      "API/WarrenAPI",
      [
        "ClusterModel", "ClusterSecurity", "ClusterTLS", "GRPCSupport", "WarrenProto",
        .crypto, .grpc, .grpcTransport, .grpcProtobuf, .protobuf, .nioConcurrency, .nioCore, .nioPosix,
      ]),
    library("API/ClusterSecurity", ["ClusterModel", .asn1, .crypto, .x509], small),
    library(
      "API/ClusterTLS",
      [
        "ClusterModel", "ClusterSecurity", "GRPCSupport", "Listeners",
        .crypto, .grpc, .grpcTransport, .lifecycle, .logging, .nioConcurrency, .nioCore, .nioPosix, .nioSSL, .nioTLS,
        .x509,
      ]),

    library("Raft/Raft"),
    library(
      "Raft/RaftTransport",
      [
        "ClusterModel", "Listeners", "Raft", .deque, .lifecycle, .logging, .metrics, .nioConcurrency, .nioCore,
        .nioPosix, .nioSSL, .nioTLS,
        .protobuf,
      ]),
    library("Raft/RaftStorage", ["CLinux", "ClusterModel", "DiskReserve", "Raft", .grdb, .logging, .nioConcurrency]),
    library(
      "Raft/Consensus",
      ["ClusterModel", "Raft", "RaftStorage", "RaftTransport", .lifecycle, .logging, .metrics, .nioConcurrency]),

    library("Manager/Lego", ["ChildProcess", "ClusterModel", .systemPackage], small),
    library(
      "Manager/ClusterStore",
      [
        "ClusterModel", "Consensus", "Orchestration", "Raft", "WarrenAPI", "WarrenProto",
        .collections, .metrics, .nioConcurrency, .protobuf,
      ]),
    library(
      "Manager/ManagerCore",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Consensus", "OCI", "Orchestration", "WarrenAPI",
        "WarrenProto", .grpc, .logging, .metrics, .nioConcurrency, .protobuf,
      ]),
    library(
      "Manager/DataRules",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "ManagerCore", "Orchestration", "WarrenAPI", "WarrenProto",
        .logging, .nioConcurrency,
      ]),
    library(
      "Manager/Ingress",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Lego", "ManagerCore", "WarrenAPI", "WarrenProto", .crypto,
        .logging, .asn1, .x509,
      ],
      small),
    library(
      "Manager/Stacks",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Consensus", "DataRules", "Ingress", "ManagerCore", "OCI",
        "Orchestration", "WarrenAPI", "WarrenProto", .logging, .metrics, .lifecycle, .protobuf,
      ]),
    library(
      "Manager/Migrations",
      ["ClusterModel", "ClusterStore", "DataRules", "ManagerCore", "Orchestration", "Stacks", .logging], small),
    library(
      "Manager/Protection",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "DataRules", "FileCopy", "ManagerCore", "OCI",
        "Orchestration", "Restic", "Stacks", "WarrenAPI", "WarrenProto", .logging, .nioConcurrency, .protobuf,
      ],
      small),
    library(
      "Manager/NodeMembership",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Consensus", "DataRules", "ManagerCore", "Orchestration",
        "Protection", "Raft", "RaftStorage", "RaftTransport", "WarrenAPI", "WarrenProto", .crypto, .logging,
        .nioConcurrency, .nioSSL, .lifecycle, .asn1, .protobuf, .x509,
      ],
      small),
    library(
      "Manager/Conditions",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Consensus", "DataRules", "Ingress", "ManagerCore",
        "NodeMembership", "Orchestration", "Protection", "Raft", "Stacks", "WarrenAPI", "WarrenProto", .logging,
        .nioConcurrency, .x509,
      ]),
    library(
      "Manager/Forecast",
      [
        "ClusterModel", "ClusterStore", "DataRules", "Ingress", "ManagerCore", "NodeMembership", "Orchestration",
        "Protection", "Stacks", "WarrenAPI", "WarrenProto", .nioConcurrency, .protobuf,
      ]),
    library(
      "Manager/Dispatching",
      [
        "ClusterModel", "ClusterStore", "Conditions", "DataRules", "GRPCSupport", "Ingress", "ManagerCore",
        "NodeMembership", "Orchestration", "Protection", "Raft", "WarrenAPI", "WarrenProto", .grpc, .logging, .metrics,
        .nioConcurrency, .lifecycle, .protobuf,
      ]),
    library(
      "Manager/AccessControl",
      [
        "ClusterModel", "ClusterStore", "DataRules", "Ingress", "ManagerCore", "OCI", "Orchestration", "WarrenAPI",
        "WarrenProto", .logging, .nioConcurrency, .protobuf,
      ],
      small),
    library(
      "Manager/Leader",
      [
        "ClusterModel", "ClusterStore", "Conditions", "Consensus", "DataRules", "Dispatching", "FileCopy", "Forecast",
        "Ingress", "Lego", "ManagerCore", "Migrations", "NodeMembership", "Protection", "Stacks", .logging,
        .nioConcurrency, .lifecycle,
      ],
      small),
    library(
      "Manager/ManagerAPI",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "ClusterTLS", "Consensus", "GRPCSupport", "OCI",
        "ManagerCore", "DataRules", "Ingress", "Stacks", "Protection", "NodeMembership", "Conditions", "Dispatching",
        "AccessControl", "Forecast", "Leader", "Orchestration", .asyncAlgorithms, .nioHPACK,
        "FileCopy", "ImageArchives", "Listeners", "LogFiles", "Raft", "RaftTransport", "WarrenAPI", "WarrenProto",
        .nioHTTP2,
        .grpc, .grpcTransport, .lifecycle, .logging, .metrics, .nioConcurrency, .nioCore, .nioPosix, .protobuf, .x509,
      ]),

    library(
      "Worker/DockerAPI",
      [
        "CLinux", "ClusterModel", "DockerObjects", "HostNetwork", "HTTPServing", "Listeners", .httpTypes, .hummingbird,
        .logging, .nioCore,
      ], small),
    .target(name: "CLogDriver", dependencies: ["CLogWriter"], path: "Sources/Worker/CLogDriver"),
    library("Worker/Sockets", ["CLinux", "ClusterModel"]),
    library("Worker/ClusterDNS", ["CLinux", "ClusterModel", "Sockets"]),
    library(
      "Worker/Containerd",
      [
        "ChildProcess", "CLinux", "ClusterModel", "GRPCSupport", "ImageArchives", "LogFiles", "OCI", "RegistryHosts",
        "Sockets", .asyncAlgorithms, .asyncHTTPClient, .grpc, .grpcTransport, .grpcProtobuf, .protobuf, .logging,
        .nioCore,
        .nioPosix, .nioConcurrency, .nioHTTP1, .nioSSL, .nioTLS, .systemPackage, .yams,
      ],
      small),
    library(
      "Worker/HostNetwork",
      [
        "ChildProcess", "CLinux", "ClusterDNS", "ClusterModel", "Sockets", .logging, .metrics, .nioConcurrency,
        .nioCore,
        .nioPosix,
      ]),
    library(
      "Worker/VolumeStorage",
      ["ChildProcess", "CLinux", "ClusterModel", "FileCopy", .asyncAlgorithms, .crypto, .systemPackage]),
    library(
      "Worker/HealthProbes",
      [
        "CLinux", "ClusterModel", .asyncAlgorithms, .nioConcurrency, .nioCore, .nioHPACK, .nioHTTP1, .nioHTTP2,
        .nioPosix, .protobuf,
      ]),
    library(
      "Worker/Worker",
      [
        "ClusterModel", "ClusterSecurity", "Containerd", "DockerAPI", "GRPCSupport", "HealthProbes", "HostNetwork",
        "LogFiles", "OCI", "FileCopy", "Listeners", "Orchestration", "Restic", "Sockets", "VolumeStorage", "WarrenAPI",
        "WarrenProto", .crypto, .grdb, .grpc, .grpcTransport, .lifecycle, .logging, .metrics, .nioConcurrency,
        .protobuf, "DiskReserve", "HTTPServing", .httpTypes, .hummingbird, "CLinux", "ProgramSupport",
      ]),

    library("Client/Manifests", ["ClusterModel", "OCI", .yams], small),
    library(
      "Client/Dashboard",
      [
        "ClusterModel", "ClusterSecurity", "ClusterTLS", "HTTPServing", "WarrenAPI", "WarrenProto",
        .asyncAlgorithms, .crypto, .grpc, .httpTypes, .hummingbird, .logging, .nioConcurrency, .nioCore, .nioSSL,
        .protobuf, .x509,
      ],
      small, resources: dashboardAssets.map { .embedInCode("Assets/\($0)") }),
    library(
      "Client/CommandKit",
      [
        "ClusterModel", "GRPCSupport", "Manifests", "ProgramSupport", "WarrenAPI",
        .argumentParser, .grpc, .nioConcurrency, .protobuf, .yams,
      ],
      small),
    library(
      "Client/ClientKit",
      [
        "ClusterModel", "ClusterSecurity", "ClusterTLS", "CommandKit", "FileCopy", "Listeners", "Manifests", "OCI",
        "ProgramSupport", "WarrenAPI", "WarrenProto",
        .argumentParser, .crypto, .grpc, .lifecycle, .nioCore, .nioPosix, .protobuf, .subprocess, .systemPackage,
      ],
      small),
    library(
      "Client/Deploying",
      [
        "ChildProcess", "ClientKit", "ClusterModel", "CommandKit", "Manifests", "OCI", "ProgramSupport",
        "RegistryHosts", "WarrenAPI", "WarrenProto", .crypto, .grpc, .nioConcurrency, .protobuf, .subprocess, .toml,
      ],
      small),
    library(
      "Client/Machines",
      [
        "ClientKit", "ClusterModel", "ClusterSecurity", "CommandKit", "ProgramSupport", "WarrenAPI", "WarrenProto",
        .grpc, .protobuf,
      ],
      small, resources: packaging.map { .embedInCode("Packaging/\($0)") }),
    library(
      "Client/Following",
      [
        "ChildProcess", "ClientKit", "ClusterModel", "CommandKit", "Deploying", "Manifests", "ProgramSupport",
        "WarrenAPI", "WarrenProto", .grpc, .protobuf,
      ],
      small),
    library(
      "Client/Takeover",
      [
        "ClientKit", "ClusterModel", "ClusterSecurity", "ClusterTLS", "CommandKit", "Deploying", "Machines",
        "Manifests", "OCI", "ProgramSupport", "WarrenAPI", "WarrenProto",
        .grpc, .lifecycle, .nioCore, .protobuf, .systemPackage, .yams,
      ],
      small),
    library(
      "Client/DockerCommands",
      [
        "ClientKit", "ClusterModel", "CommandKit", "Deploying", "DockerObjects", "FileCopy", "Manifests", "OCI",
        "ProgramSupport", "Takeover", "WarrenAPI", "WarrenProto",
        .argumentParser, .grpc, .lifecycle, .protobuf,
      ],
      small),
    library(
      "Client/ClientCommands",
      [
        "ClientKit", "ClusterModel", "ClusterSecurity", "CommandKit", "Dashboard", "Deploying", "DockerCommands",
        "Following", "HTTPServing", "Listeners", "Machines", "Manifests", "ProgramSupport", "Takeover", "WarrenAPI",
        "WarrenProto", .argumentParser, .crypto, .grpc, .hummingbird, .logging, .protobuf,
      ],
      small),

    library(
      "Programs/Observability",
      [
        "ClusterModel", "HTTPServing", "Listeners", .coreMetrics, .httpTypes, .hummingbird, .lifecycle, .logging,
        .nioConcurrency, .nioCore,
      ], small),
    library(
      "Programs/NodeDaemon",
      [
        "CLinux", "ClusterModel", "ClusterSecurity", "ClusterStore", "ClusterTLS", "Consensus", "Containerd",
        "Dashboard", "DiskReserve", "DockerAPI", "ImageArchives",
        "HostNetwork", "Listeners", "ManagerAPI", "Observability", "OCI", "Raft", "RaftStorage", "RaftTransport",
        "ManagerCore", "Ingress", "Protection", "NodeMembership", "Conditions", "Dispatching", "Leader", "DataRules",
        "ChildProcess", "ProgramSupport", "Restic", "Sockets", "VolumeStorage", "WarrenAPI", "WarrenProto", "Worker",
        .coreMetrics, .crypto, .grpc, .grpcTransport, .lifecycle, .logging, .nioConcurrency, .nioCore, .nioPosix,
        .protobuf,
        .asyncHTTPClient, .nioHTTP1, .nioSSL,
      ],
      small),
    library(
      "Programs/NodeCommands",
      [
        "ClusterModel", "ClusterSecurity", "CommandKit", "Manifests", "NodeDaemon", "ProgramSupport", "WarrenAPI",
        .argumentParser, .logging, .protobuf,
      ],
      small),
    library(
      "Programs/WarrenCommands",
      [
        "ClientCommands", "ClientKit", "CommandKit", "DockerCommands", "NodeCommands", "ProgramSupport",
        .argumentParser,
      ],
      small),
    .executableTarget(
      name: "warren",
      dependencies: ["CLogDriver", "ClusterDNS", "HostNetwork", "NodeDaemon", "WarrenCommands"] + pinnedOnly,
      path: "Sources/Programs/warren", swiftSettings: settings,
      linkerSettings: [.unsafeFlags(releaseLinking, .when(platforms: [.linux], configuration: .release))]),

    // For tests only. The simulators do without TestKit, whose dependencies take minutes to build.
    testLibrary("Support/SimulationEngine"),
    testLibrary("Support/RaftSimulator", ["Raft", "SimulationEngine"]),
    testLibrary("Support/RolloutSimulator", ["ClusterModel", "Orchestration", "SimulationEngine"]),
    testLibrary("Support/LeaseSimulator", ["ClusterModel", "Orchestration", "SimulationEngine"]),
    testProgram("Support/lease-sim", ["LeaseSimulator", "SimulationEngine"]),
    testProgram("Support/raft-script", ["Raft"]),
    testProgram("Support/raft-sim", ["RaftSimulator", "SimulationEngine"]),
    testProgram("Support/rollout-sim", ["RolloutSimulator", "SimulationEngine"]),
    .executableTarget(
      name: "warren-bench",
      dependencies: [
        "ClusterModel", "ClusterTLS", "GRPCSupport", "Raft", "RaftStorage", "RaftTransport", "TestKit", "WarrenAPI",
        "Worker", "ClusterStore", "Consensus", "ManagerAPI", "WarrenProto",
        .argumentParser, .grpc, .grpcTransport, .lifecycle, .logging, .nioConcurrency, .nioCore, .nioHPACK, .nioHTTP2,
        .nioPosix, .protobuf,
      ],
      path: "Benchmarks",
      exclude: [
        "catch-up.sh", "cluster.sh", "creations.py", "network.sh", "raft.sh", "requests.py", "rollout.sh", "service.sh",
        "steady.sh", "volumes.sh",
        "backups.sh", "compose.py", "dashboard.sh", "standby.sh", "compare.sh", "ingress.sh", "rest.sh",
        "bulk.sh", "size.sh", "everyday.sh", "history.sh", "instructions.sh", "instructions.txt",
      ],
      swiftSettings: settings),
    testProgram(
      "Support/warren-faults",
      [
        "ClusterModel", "RaftSimulator", "SimulationEngine", "WarrenAPI", "WarrenProto", .argumentParser, .grpc,
        .protobuf,
      ]),
    testLibrary(
      "Support/TestKit",
      [
        "ClusterModel", "ImageArchives", "OCI", "Raft", "RaftTransport", "WarrenAPI", "WarrenProto", .asn1, .crypto,
        .grpc, .grpcTransport, .logging, .nioConcurrency, .nioSSL, .protobuf, .subprocess, .systemPackage, .x509,
      ]),
    // Apart from TestKit, so that a change of the worker recompiles no test of the manager or the client.
    testLibrary(
      "Support/WorkerTestKit", ["ClusterModel", "Containerd", "OCI", "TestKit", "Worker", .logging, .nioConcurrency]),
    // Fixtures without tests. As a library, its "@testable import" would break "swift build -c release".
    tests(
      "Support/ManagerTestKit",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "ClusterTLS", "Conditions", "Consensus", "DataRules",
        "Dispatching", "GRPCSupport", "Leader", "Listeners", "ManagerAPI", "ManagerCore", "Migrations",
        "NodeMembership", "Orchestration", "Protection", "Raft", "RaftStorage", "Restic", "Stacks", "TestKit",
        "WarrenAPI", "WarrenProto", .crypto, .grpc, .grpcTransport, .logging, .nioConcurrency, .nioCore, .protobuf,
      ]),
    tests("Support/ManifestTestKit", ["ClusterModel", "Manifests"]),

    tests("Support/ChildProcessTests", ["ChildProcess", "ClusterModel"]),
    tests("Support/ImageArchivesTests", ["ImageArchives", "ClusterModel", "OCI", "TestKit"]),
    tests("Support/LogFilesTests", ["LogFiles", "CLogWriter", "ClusterModel"]),
    tests("Model/ClusterModelTests", ["ClusterModel"]),
    tests("Support/FaultTests", ["warren-faults"]),
    tests("Model/LeaseSimulatorTests", ["LeaseSimulator", "SimulationEngine"], exclude: ["Mutations"]),
    tests("Model/OCITests", ["OCI"]),
    tests(
      "API/WarrenAPITests",
      [
        "AccessControl", "ManagerAPI", "TestKit", "ClusterModel", "ClusterStore", "GRPCSupport", "WarrenAPI",
        "WarrenProto", .grpc, .protobuf, .nioCore, .nioEmbedded,
      ]),
    tests("Raft/RaftTests", ["Raft", "raft-script"], exclude: ["Vectors", "Scripts"]),
    tests("Raft/RaftSimulatorTests", ["Raft", "RaftSimulator", "SimulationEngine"], exclude: ["Mutations"]),
    tests(
      "Model/RolloutSimulatorTests", ["ClusterModel", "Orchestration", "RolloutSimulator"], exclude: ["Mutations"]),
    tests(
      "Raft/RaftTransportTests",
      [
        "ClusterModel", "Raft", "RaftTransport", "TestKit", "Listeners", .logging, .nioConcurrency, .nioCore, .nioPosix,
        .nioSSL, .protobuf,
      ]),
    tests(
      "API/ClusterSecurityTests",
      [
        "ClusterSecurity", "ClusterModel", "ManagerAPI", "TestKit", .asn1, .crypto, .nioCore, .nioEmbedded, .nioSSL,
        .nioTLS, .x509,
      ]),
    tests(
      "Raft/RaftStorageTests",
      ["RaftStorage", "RaftSimulator", "SimulationEngine", "ClusterModel", "Raft", .grdb, .logging]),
    tests(
      "Worker/ContainerdTests",
      [
        "Containerd", "ClusterModel", "ImageArchives", "LogFiles", "OCI", "RegistryHosts", "TestKit", "WorkerTestKit",
        .nioConcurrency, .nioCore, .nioPosix, .nioHTTP1, .nioSSL,
      ],
      exclude: ["Golden"]),
    tests(
      "Worker/HealthProbesTests",
      ["HealthProbes", "CLinux", "ClusterModel", .nioConcurrency, .nioCore, .nioHPACK, .nioHTTP2, .nioPosix]),
    tests("Worker/HostNetworkTests", ["HostNetwork", "ClusterModel", "SimulationEngine", "Sockets", "TestKit"]),
    tests(
      "Client/DashboardTests",
      [
        "AccessControl", "ClusterModel", "ClusterSecurity", "Dashboard", "ManagerAPI", "ManagerCore", "ManagerTestKit",
        "NodeMembership",
        "WarrenAPI", "WarrenProto", .grpc, .httpTypes, .hummingbird, .nioCore, .protobuf,
      ]),
    tests("Client/ManifestsTests", ["ClusterModel", "Manifests", "ManifestTestKit", "OCI", "TestKit"]),
    tests(
      "Client/ClientTests",
      [
        "ClientKit", "ClusterModel", "CommandKit", "Deploying", "DockerCommands", "FileCopy", "Following",
        "ImageArchives", "Machines", "Manifests", "ManifestTestKit", "OCI", "ProgramSupport", "RegistryHosts",
        "Takeover", "WarrenAPI", "WarrenProto", .argumentParser, .nioConcurrency, .nioCore, .protobuf,
      ]),
    tests("Worker/DockerAPITests", ["DockerAPI", "DockerObjects", "ClusterModel"]),
    tests("Worker/ClusterDNSTests", ["ClusterDNS", "ClusterModel", "TestKit"]),
    tests(
      "Model/OrchestrationTests",
      ["ClusterModel", "ClusterStore", "ManagerAPI", "ManagerTestKit", "Orchestration", "Stacks"]),
    tests(
      "Raft/ConsensusTests",
      [
        "ClusterModel", "ClusterStore", "Consensus", "ManagerTestKit", "Raft", "RaftStorage", "RaftTransport",
        "TestKit", .logging, .nioConcurrency,
      ]),
    tests(
      "Manager/ClusterStoreTests",
      [
        "ClusterModel", "ClusterStore", "Consensus", "ManagerAPI", "ManagerCore", "ManagerTestKit", "Raft",
        "RaftStorage", "TestKit", "WarrenAPI", "WarrenProto", .metricsTestKit, .nioConcurrency, .protobuf,
      ]),
    tests(
      "Manager/DataRulesTests",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "DataRules", "Dispatching", "ManagerCore", "ManagerTestKit",
        "Migrations", "NodeMembership", "Orchestration", "Protection", "Stacks", "TestKit", "WarrenAPI", "WarrenProto",
        .grpc,
      ], exclude: ["Traces"]),
    tests(
      "Manager/IngressTests",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Conditions", "Ingress", "Lego", "ManagerCore",
        "ManagerTestKit", "Stacks", "TestKit", "WarrenProto", .asn1, .crypto, .nioConcurrency, .x509,
      ]),
    tests(
      "Manager/StacksTests",
      [
        "ClusterModel", "ClusterStore", "DataRules", "Dispatching", "ManagerCore", "ManagerTestKit", "NodeMembership",
        "OCI", "Orchestration", "Stacks", "TestKit", "WarrenAPI", "WarrenProto",
      ]),
    tests(
      "Manager/ProtectionTests",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Conditions", "DataRules", "ManagerCore", "ManagerTestKit",
        "NodeMembership", "Orchestration", "Protection", "Restic", "TestKit", "WarrenAPI", "WarrenProto", .grpc,
        .nioConcurrency,
      ]),
    tests(
      "Manager/NodeMembershipTests",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Consensus", "Dispatching", "ManagerTestKit",
        "NodeMembership", "Raft", "RaftTransport", "WarrenAPI", .logging, .nioSSL,
      ]),
    tests(
      "Manager/ConditionsTests",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "Conditions", "Consensus", "ManagerCore", "ManagerTestKit",
        "NodeMembership", "Raft", "TestKit", .crypto, .nioConcurrency,
      ]),
    tests(
      "Manager/ForecastTests",
      [
        "ClusterModel", "ClusterStore", "Conditions", "DataRules", "Forecast", "ManagerCore", "ManagerTestKit",
        "Protection", "Stacks", "TestKit", "WarrenAPI", "WarrenProto", .logging, .protobuf,
      ]),
    tests(
      "Manager/DispatchingTests",
      [
        "ClusterModel", "ClusterStore", "Consensus", "Dispatching", "Ingress", "ManagerCore", "ManagerTestKit",
        "NodeMembership", "Orchestration", "TestKit", "WarrenAPI", "WarrenProto", .nioConcurrency, .protobuf,
      ]),
    tests(
      "Manager/AccessControlTests",
      [
        "AccessControl", "ClusterModel", "ClusterStore", "DataRules", "Dispatching", "Ingress", "ManagerTestKit",
        "NodeMembership", "OCI", "Stacks", "TestKit", "WarrenAPI", "WarrenProto",
      ]),
    tests(
      "Manager/ManagerAPITests",
      [
        "ClusterModel", "ClusterSecurity", "ClusterStore", "ClusterTLS", "Conditions", "Consensus", "DataRules",
        "Dispatching", "Listeners", "ManagerAPI", "ManagerCore", "ManagerTestKit", "NodeMembership", "Orchestration",
        "Raft", "Stacks", "TestKit", "WarrenAPI", "WarrenProto", .crypto, .grpc, .lifecycle, .nioConcurrency, .nioCore,
        .nioPosix, .nioSSL, .protobuf,
      ]),
    tests("Worker/VolumeStorageTests", ["VolumeStorage", "ClusterModel", "FileCopy"]),
    tests(
      "Worker/WorkerTests",
      [
        "Worker", "ChildProcess", "ClusterModel", "DockerAPI", "HostNetwork", "Sockets", "TestKit", "VolumeStorage",
        "Orchestration", "Restic", "WarrenProto", "WorkerTestKit", .grdb, .logging, .nioConcurrency,
      ]),
    tests(
      "Programs/AgentSessionTests",
      [
        "ClusterModel", "ClusterStore", "ClusterTLS", "Dispatching", "ManagerAPI", "ManagerCore", "ManagerTestKit",
        "TestKit", "WarrenAPI", "WarrenProto", "Worker", "WorkerTestKit", .grpc, .grpcTransport, .logging,
        .nioConcurrency, .nioCore, .protobuf,
      ]),
    tests(
      "Programs/ConsensusProcessTests",
      [
        "ClusterModel", "ClusterStore", "Consensus", "ManagerTestKit", "Raft", "RaftStorage", "TestKit", "warren-bench",
        "WorkerTestKit", .logging, .nioConcurrency,
      ]),
    tests(
      "Programs/WarrenCommandsTests",
      [
        "WarrenCommands", "ClientCommands", "CommandKit", "NodeCommands", "ProgramSupport", "WarrenAPI", "Manifests",
        "ClientKit", "Deploying", "DockerCommands", "ManifestTestKit",
        "NodeDaemon", "Observability", "HTTPServing", "ClusterModel", "HostNetwork", "Raft", "RaftStorage",
        "ClusterSecurity", "TestKit", "Conditions", "Ingress", "NodeMembership", "Dispatching", "ClusterStore",
        "ClusterTLS", "Consensus", "WarrenProto", "Worker", "WorkerTestKit", .hummingbird, .coreMetrics, .logging,
        .nioCore, .nioPosix, .nioHTTP1,
      ]),
    tests(
      "Worker/IntegrationTests",
      [
        "ClusterModel", "Containerd", "DockerAPI", "HostNetwork", "ImageArchives", "LogFiles", "Worker", "TestKit",
        "OCI", "WorkerTestKit", .grpc, .logging, .nioConcurrency, .nioCore, .subprocess,
      ]),
  ],
  swiftLanguageModes: [.v6]
)
