import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import DockerObjects
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The fields of `docker inspect` that have a counterpart in Warren.
/// https://docs.docker.com/reference/api/engine/version/v1.44/
struct Inspection {
  enum Kind: String, Choice { case container, image, volume, network }

  private typealias Value = Google_Protobuf_Value

  let index: ContainerIndex
  /// The nodes' images with what they set for their containers. Empty if the output does not need them.
  var images = ImageInventory()

  /// Prints the objects that exist, and then throws if any is missing, as Docker does.
  static func print(_ names: [String], kinds: [Kind], format: String?) async throws {
    try await ContainerIndex.connected { index in
      var inspection = Inspection(index: index)
      // Scripts poll a container's state, so ask the nodes for their images only if the output may show them.
      let showsConfig = kinds.contains(.container) && format?.contains(/Config|Path|Args|json$|\.\s*-?\}\}/) != false
      let mayNameImage =
        kinds == [.image] || kinds.contains(.image) && names.contains { (try? index.lookUp($0)) == nil }
      if showsConfig || mayNameImage {
        inspection.images = await ImageInventory(of: index.nodes, withDefaults: true, index.client)
      }
      var records: [Google_Protobuf_Struct] = []
      var missing: [String] = []
      for name in names {
        if let found = try await inspection.find(name, kinds) {
          records.append(found.structValue)
        } else {
          missing.append(name)
        }
      }
      try RecordFormat.print(inspected: records, format: format)
      if missing.isEmpty { return }
      let kind = kinds.count == 1 ? kinds[0].rawValue : "object"
      throw WarrenError(.notFound, "No such \(kind): \(missing.joined(separator: ", "))")
    }
  }

  private func find(_ name: String, _ kinds: [Kind]) async throws -> Value? {
    let client = index.client
    let call = index.options.callOptions
    for kind in kinds {
      let found: Value? =
        switch kind {
        case .container: try index.lookUp(name).map(describe)
        case .image: images.find(name).first.map(describe)
        case .volume: try await client.allVolumes(call).volumes.first { $0.name == name }.map(describe)
        case .network: try await client.allNetworks(call).first { $0.name == name || $0.id == name }.map(describe)
        }
      if let found { return found }
    }
    return nil
  }

  /// Returns the directory of a volume on this machine. Otherwise returns "", so that scripts never get a wrong path.
  func mountpoint(ofData dataID: String, on node: String?) -> String {
    index.nodes.first { $0.id.rawValue == node && $0.runsTasksOnThisMachine }?.description.mountpoint(ofData: dataID)
      ?? ""
  }

  private func describe(_ found: ProjectContainer) throws -> Value {
    let task = found.task
    let container = task.spec.container
    let image = images.images.first { $0.digest == task.status.imageDigest } ?? images.newestCopy(of: container.image)
    let effective = container.filled(from: (try? ContainerSpec(wire: image?.defaults ?? .init())) ?? .init(image: ""))
    var config = Self.config(of: effective)
    config["Image"] = Value(container.image)
    config["Labels"] = Value(texts: effective.labels.merging(found.labels) { $1 })
    config["Hostname"] = Value(task.nodeID.map(task.hostname) ?? "")
    config["Tty"] = Value(container.options.hasTTY)
    let command = (effective.entrypoint ?? []) + effective.args
    return Value(fields: [
      "Id": Value(task.id.rawValue), "Name": Value("/\(found.name)"),
      "Created": Value(task.meta.createdAt.wire.rfc3339),
      "Path": Value(command.first ?? ""), "Args": Value(texts: Array(command.dropFirst())),
      "Image": Value(task.status.imageDigest), "RestartCount": Value(task.status.attempt),
      "State": try state(of: found),
      "Config": Value(fields: config), "Mounts": Value(list: mounts(of: task)), "NetworkSettings": network(of: found),
      "HostConfig": hostConfig(of: found), "Node": Value(task.nodeID?.rawValue ?? ""),
      // A task and its container have one id here, and Swarm's scripts inspect the task to find the container.
      "NodeID": Value(task.nodeID?.rawValue ?? ""), "ServiceID": Value(task.serviceID.rawValue),
      "Status": Value(fields: ["ContainerStatus": Value(texts: ["ContainerID": task.id.rawValue])]),
    ])
  }

  /// The fields of `Config` that containers and images share.
  private static func config(of spec: ContainerSpec) -> [String: Value] {
    let listOrNull = { (texts: [String]) in texts.isEmpty ? Value(nilLiteral: ()) : Value(texts: texts) }
    let set = { (keys: [String]) in Value(fields: Dictionary(keys.map { ($0, Value(fields: [:])) }) { $1 }) }
    return [
      "Labels": Value(texts: spec.labels), "Env": Value(texts: spec.env), "Cmd": listOrNull(spec.args),
      "Entrypoint": listOrNull(spec.entrypoint ?? []), "User": Value(spec.user),
      "WorkingDir": Value(spec.workingDirectory), "StopSignal": Value(spec.stopSignal),
      "ExposedPorts": set(spec.options.exposedPorts),
      "Volumes": set(spec.mounts.filter(\.isAnonymousVolume).map(\.target)),
    ]
  }

  private func state(of container: ProjectContainer) throws -> Value {
    var state = ContainerState(container.task).document
    state["Pid"] = container.task.status.pid
    if index.isAway(container) {
      state["Status"] = "unknown"
      state["Running"] = false
      state["Health"] = nil
    }
    return Value(structValue: try .init(document: state))
  }

  private func hostConfig(of found: ProjectContainer) -> Value {
    let spec = found.task.spec
    let container = spec.container
    let restart = [RestartPolicy.Condition.any: "unless-stopped", .onFailure: "on-failure"][spec.restart.condition]
    let binds = container.mounts.filter { $0.kind != .tmpfs && !$0.source.isEmpty }
    return Value(fields: [
      "RestartPolicy": Value(fields: [
        "Name": Value(restart ?? "no"), "MaximumRetryCount": Value(spec.restart.maxAttempts),
      ]),
      "Privileged": Value(container.options.isPrivileged), "ReadonlyRootfs": Value(container.readOnly),
      "NetworkMode": Value(networkMode(of: found.task)), "PortBindings": Self.bindings(of: spec.ports, anyAddress: ""),
      "Binds": Value(texts: binds.map { "\($0.source):\($0.target):\($0.readOnly ? "ro" : "rw")" }),
      "Memory": Value(spec.limits.memoryBytes), "NanoCpus": Value(spec.limits.nanoCPUs),
      "CapAdd": Value(texts: container.capAdd), "CapDrop": Value(texts: container.capDrop),
      "Dns": Value(texts: container.options.dns), "PidMode": Value(container.options.sharesHostPID ? "host" : ""),
      "AutoRemove": Value(found.labels[ServiceSpec.autoRemoveLabel] != nil),
    ])
  }

  private func networkMode(of task: ClusterTask) -> String {
    if task.spec.network == .host { return "host" }
    if let name = task.spec.memberships.first?.name { return name == ClusterNetwork.default.name ? "bridge" : name }
    let owner = index.containers.first {
      $0.task.serviceName == task.spec.networkOf && $0.task.nodeID == task.nodeID && $0.task.run == nil
    }
    return owner.map { "container:\($0.task.id)" } ?? "none"
  }

  private static func bindings(of ports: [PublishedPort], anyAddress: String) -> Value {
    let byTarget = Dictionary(grouping: ports) { "\($0.containerPort)/\($0.transport)" }
    return Value(
      fields: byTarget.mapValues { ports in
        Value(
          list: ports.map {
            Value(texts: ["HostIp": $0.hostIP.isEmpty ? anyAddress : $0.hostIP, "HostPort": "\($0.hostPort)"])
          })
      })
  }

  private func mounts(of task: ClusterTask) -> [Value] {
    let volumes = task.allVolumes(imageVolumes: task.status.anonymousVolumes).map { volume in
      Value(fields: [
        "Type": "volume", "Name": Value(volume.name), "Destination": Value(volume.target),
        "Source": Value(volume.options.boundPath ?? mountpoint(ofData: volume.dataID, on: task.nodeID?.rawValue)),
        "RW": Value(task.spec.container.mount(at: volume.target)?.readOnly != true),
      ])
    }
    let binds = task.spec.container.mounts.filter { $0.kind == .bind }.map {
      Value(fields: [
        "Type": "bind", "Source": Value($0.source), "Destination": Value($0.target), "RW": Value(!$0.readOnly),
      ])
    }
    return volumes + binds
  }

  private func network(of container: ProjectContainer) -> Value {
    let address = container.state == .running ? container.task.address.map { "\($0)" } ?? "" : ""
    let networks = container.task.spec.memberships.map { network in
      let fixed = address.isEmpty ? nil : network.address.map { "\($0)" }
      return (network.name, Value(texts: ["IPAddress": fixed ?? address]))
    }
    // As in Docker, the address outside `Networks` is that in the default network.
    let isInDefault = networks.contains { $0.0 == ClusterNetwork.default.name }
    return Value(fields: [
      "Networks": Value(fields: Dictionary(networks) { $1 }),
      "Ports": Self.bindings(of: container.ports, anyAddress: "0.0.0.0"),
      "IPAddress": Value(isInDefault ? address : ""),
    ])
  }

  private func describe(_ image: Warren_V1_Image) -> Value {
    var fields = [
      "Id": Value(image.digest), "RepoTags": Value(texts: [image.shortName]), "Size": Value(image.sizeBytes),
      "Created": Value(image.createdAt.rfc3339),
      "RepoDigests": Value(texts: ["\(image.shortNameParts.repository)@\(image.digest)"]),
    ]
    if image.hasDefaults, let defaults = try? ContainerSpec(wire: image.defaults) {
      fields["Config"] = Value(fields: Self.config(of: defaults))
      for (key, part) in zip(["Os", "Architecture", "Variant"], image.platform.split(separator: "/")) {
        fields[key] = Value(String(part))
      }
    }
    return Value(fields: fields)
  }

  private func describe(_ volume: Warren_V1_Volume) -> Value {
    Value(fields: [
      "Name": Value(volume.name), "Driver": "local", "Scope": "local",
      "CreatedAt": Value(volume.meta.createdAt.rfc3339),
      "Mountpoint": Value(mountpoint(of: volume)), "Labels": Value(texts: volume.composeLabels),
      "Options": Value(texts: volume.options), "Node": Value(volume.nodeID),
    ])
  }

  func mountpoint(of volume: Warren_V1_Volume) -> String {
    volume.hasData_p && volume.options.isEmpty ? mountpoint(ofData: volume.dataID, on: volume.nodeID) : ""
  }

  private func describe(_ network: Warren_V1_Network) -> Value {
    let members = index.containers.filter { container in
      container.state == .running && container.task.spec.network != .host
        && container.task.spec.memberships.contains { $0.name == network.name.lowercased() }
    }
    let containers = members.map { member in
      let address = member.task.address.map { "\($0)/32" } ?? ""
      return (member.task.id.rawValue, Value(texts: ["Name": member.name, "IPv4Address": address]))
    }
    let subnets = network.range.isEmpty ? [] : [Value(texts: ["Subnet": network.range])]
    return Value(fields: [
      "Name": Value(network.name), "Id": Value(network.id), "Driver": "bridge", "Scope": "local",
      "IPAM": Value(fields: ["Driver": "default", "Config": Value(list: subnets)]),
      "Containers": Value(fields: Dictionary(containers) { $1 }),
      "Internal": Value(network.internal), "Labels": Value(texts: network.composeLabels),
    ])
  }
}

extension ContainerSpec {
  /// Returns the spec with the image's settings wherever it has none of its own.
  fileprivate func filled(from image: ContainerSpec) -> ContainerSpec {
    var spec = self
    // An entrypoint of the container's own also drops the image's command.
    if args.isEmpty, entrypoint == nil { spec.args = image.args }
    spec.entrypoint = entrypoint ?? image.entrypoint
    let overridden = Set(env.map(\.keyAndValue.key) + options.unsetEnv)
    spec.env += image.env.filter { !overridden.contains($0.keyAndValue.key) }
    spec.labels.merge(image.labels) { own, _ in own }
    for field in [\ContainerSpec.user, \.workingDirectory, \.stopSignal] where spec[keyPath: field].isEmpty {
      spec[keyPath: field] = image[keyPath: field]
    }
    spec.mounts += image.mounts
    spec.options.exposedPorts += image.options.exposedPorts
    return spec
  }
}

/// Adds the labels that Compose gives a project's volumes and networks.
private func withComposeLabels(_ labels: [String: String], name: String, kind: String) -> [String: String] {
  guard let stack = labels[ServiceSpec.stackLabel] else { return labels }
  let key = String(name.trimmingPrefix("\(stack)_"))
  return [ServiceSpec.projectLabel: stack, "com.docker.compose.\(kind)": key].merging(labels) { $1 }
}

extension Warren_V1_Volume {
  var composeLabels: [String: String] { withComposeLabels(labels, name: name, kind: "volume") }
}

extension Warren_V1_Network {
  var composeLabels: [String: String] { withComposeLabels(labels, name: name, kind: "network") }
}
