import ClusterModel
import Foundation
import Manifests

/// Compares a service in the files with its spec in Swarm. The findings name keys, and no value that may be a secret.
struct SwarmComparison {
  let declared: DeclaredService
  let actual: SwarmService
  /// The names of the service's networks in Swarm.
  let networks: [String]
  /// The node on this machine.
  let localNode: NodeID?

  private var task: TaskSpec { declared.spec.task }

  var findings: TakeoverFindings {
    var findings = TakeoverFindings()
    let image = String(actual.container["Image"].text.prefix { $0 != "@" })
    let isSame = [image, actual.container["Image"].text].contains(where: declared.image.isSameImage)
    if !isSame, actual.spec["Labels"]["com.docker.stack.image"].text != declared.image || !declared.image.contains("@")
    {
      findings.obstacles.append(
        "Swarm's \(actual.name) runs \(image), and the file says \(declared.image); write Swarm's")
    }
    for key in declared.swarm.ignoredKeys where key.givesPower {
      findings.obstacles.append(
        "\(key.position): Swarm ignores '\(key.name)', and Warren would give \(actual.name) more power with it; "
          + "remove the key")
    }
    let keys = differingKeys + differingMounts(&findings)
    if !keys.isEmpty {
      findings.differences.append("Swarm's \(actual.name) differs from the files in: \(keys.joined(separator: ", "))")
    }
    return findings
  }

  private var differingKeys: [String] {
    let own = task.container
    let theirs = actual.container
    let capabilities = { (names: [String]) in
      Set(names.map { $0.uppercased().trimmingPrefix("CAP_") }).sorted().map(String.init)
    }
    var pairs: [(key: String, file: [String], swarm: [String])] = [
      ("command", own.args, theirs["Args"].texts), ("entrypoint", own.entrypoint ?? [], theirs["Command"].texts),
      ("user", [own.user], [theirs["User"].text]), ("working_dir", [own.workingDirectory], [theirs["Dir"].text]),
      ("read_only", ["\(own.readOnly)"], ["\(theirs["ReadOnly"].flag)"]),
      ("cap_add", capabilities(own.capAdd), capabilities(theirs["CapabilityAdd"].texts)),
      ("mode", ["\(declared.spec.mode == .global)"], ["\(actual.isGlobal)"]),
      ("secrets", own.secrets.map { "\($0.name) \($0.target)" }.sorted(), references("Secret", in: "/run/secrets/")),
      ("configs", own.configs.map { "\($0.name) \($0.target)" }.sorted(), references("Config", in: "/")),
    ]
    if !theirs["Hostname"].text.isEmpty { pairs.append(("hostname", [own.hostname], [theirs["Hostname"].text])) }
    if task.network == .bridge {
      let published = actual.spec["EndpointSpec"]["Ports"].items.map {
        "\($0["PublishedPort"].number) \($0["TargetPort"].number) \($0["Protocol"].text)"
      }
      // Swarm ignores a port's address, and publishes it on all.
      let own = task.ports.map { port in
        let address = ["", "0.0.0.0", "::"].contains(port.hostIP) ? "" : "\(port.hostIP):"
        return "\(address)\(port.hostPort) \(port.containerPort) \(port.transport)"
      }
      pairs.append(("ports", Set(own).sorted(), Set(published).sorted()))
      pairs.append(
        ("networks", task.networks.map(\.name).filter { $0 != ClusterNetwork.default.name }.sorted(), networks.sorted())
      )
    }
    let variables = [own.env, theirs["Env"].texts].map {
      Dictionary($0.filter { $0.contains("=") }.map(\.keyAndValue)) { $1 }
    }
    let names = Set(variables.flatMap(\.keys)).sorted().filter { variables[0][$0] != variables[1][$0] }
    let labels = (theirs["Labels"].entries + actual.spec["Labels"].entries).reversed().distinct(by: \.key).filter {
      key, value in
      !key.hasPrefix("com.docker.") && !value.text.contains("{{") && declared.spec.labels[key] != value.text
    }
    return pairs.filter { $0.file != $0.swarm }.map(\.key) + names.map { "variable \($0)" }
      + labels.map { "label \($0.key)" }.sorted()
  }

  private func references(_ kind: String, in directory: String) -> [String] {
    actual.container["\(kind)s"].items.map { reference in
      let file = reference["File"]["Name"].text
      return "\(reference["\(kind)Name"].text) \((file.hasPrefix("/") ? file : directory + file).normalisedPath)"
    }.sorted()
  }

  /// Wherever Swarm's task has data, Warren's must mount the same data. Any other difference may be accepted.
  private func differingMounts(_ findings: inout TakeoverFindings) -> [String] {
    let sockets = task.container.options.dockerAPIPaths
    let theirs = actual.container["Mounts"].items.filter { !sockets.contains($0["Target"].text.normalisedPath) }
    var targets: [String] = []
    for mount in theirs {
      let source = mount["Source"].text
      let target = mount["Target"].text.normalisedPath
      let own = task.container.mount(at: target)
      let isVolume = mount["Type"].text == "volume"
      // An undo mounts an anonymous volume by its name.
      let isAnonymous = isVolume && (source.isEmpty || source.wholeMatch(of: /[0-9a-f]{64}/) != nil)
      let isData =
        isVolume
        || !mount["ReadOnly"].flag && Mount(kind: .bind, source: source, target: target).dataPath != nil
          && !source.isEmpty
      let subpath = mount["VolumeOptions"]["Subpath"].text
      let place = { (source: String, subpath: String) in [source, "/" + subpath].map(\.normalisedPath) }
      let isSame =
        isAnonymous
        ? own?.isAnonymousVolume != false : own.map { place($0.source, $0.subpath) } == place(source, subpath)
      // Warren would copy a relative path from this machine, unless it is the task's node.
      let isCopied =
        declared.localTargets.contains(target) && (localNode == nil || actual.tasks.contains { $0.nodeID != localNode })
      if isData, !isSame || isCopied {
        let data =
          isAnonymous ? "an anonymous volume" : source + (subpath.isEmpty ? "" : " with the subpath \(subpath)")
        findings.obstacles.append("\(target) of Swarm's \(actual.name) is \(data); write that in the file")
      } else if !isSame || own.map({ $0.readOnly != mount["ReadOnly"].flag }) == true {
        targets.append(target)
      }
    }
    let known = theirs.map { $0["Target"].text.normalisedPath }
    let added = task.container.mounts.filter { !$0.source.isEmpty && !known.contains($0.target.normalisedPath) }
    for mount in added where actual.anonymousVolumes.contains(where: { $0.target.isWithin(mount.target) }) {
      findings.obstacles.append(
        "\(mount.target) of Swarm's \(actual.name) has an anonymous volume, "
          + "which the file's mount would hide; remove that"
      )
    }
    return (targets + added.map(\.target)).map { "mount \($0)" }
  }
}
