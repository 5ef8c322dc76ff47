import Testing

/// The text of a trace: steps end with a line or a semicolon, and `#` begins a line of comment.
///
///     deploy shop from=1:/home/a prune | db app:1 2 spread path:/srv/db | web app:1 global volume:data; wait
///     move shop_data@n1 2; wait 1
extension DataStep: CustomStringConvertible {
  static func parse(trace: some StringProtocol) throws -> [DataStep] {
    try trace.split(separator: "\n").filter { !$0.hasPrefix("#") }.flatMap { $0.split(separator: ";") }
      .map { try DataStep(text: String($0)) }
  }

  var description: String {
    func flag(_ name: String, _ isSet: Bool) -> String { isSet ? " \(name)" : "" }
    switch self {
    case .deploy(let file, let client, let prunes, let usesLocal):
      let options =
        (file.machine.map { " only=\($0)" } ?? "") + " from=\(client.machine ?? 0):\(client.checkout)"
        + flag("prune", prunes) + flag("use-local", usesLocal)
      return (["deploy \(file.stack ?? "-")\(options)"] + file.services.map(\.text)).joined(separator: " | ")
    case .rollBackStack(let stack): return "\(kind) \(stack)"
    case .deleteStack(let stack, let volumes, let now):
      return "\(kind) \(stack)" + flag("volumes", volumes) + flag("now", now)
    case .scale(let pick, let number), .move(let pick, let number): return "\(kind) \(pick) \(number)"
    case .restart(let pick), .rollBackService(let pick), .deleteService(let pick), .adopt(let pick), .release(let pick),
      .addStandby(let pick), .restoreVolume(let pick), .restore(let pick), .crash(let pick), .damage(let pick):
      return "\(kind) \(pick)"
    case .renew(let pick, let now), .deleteVolume(let pick, let now): return "\(kind) \(pick)" + flag("now", now)
    case .prune(let all): return kind + flag("all", all)
    case .undelete(let pick, let replaces): return "\(kind) \(pick)" + flag("replace", replaces)
    case .importVolume(let name, let machine, let replaces, let now):
      return "\(kind) \(name) \(machine)" + flag("replace", replaces) + flag("now", now)
    case .failOver(let pick, let losesNode): return "\(kind) \(pick)" + flag("lost", losesNode)
    case .drain(let machine), .cutOff(let machine), .shutDown(let machine), .rejoin(let machine),
      .runShort(let machine):
      return "\(kind) \(machine)"
    case .reboot(let machine, let point): return "\(kind) \(machine)" + (point.map { " without=\($0)" } ?? "")
    case .wait(let seconds): return kind + (seconds.map { " \($0)" } ?? "")
    case .backUpVolumes: return "backUpVolumes"
    case .followChoices: return "followChoices"
    case .heal: return "heal"
    case .backUp: return "backUp"
    case .upgrade: return "upgrade"
    }
  }

  private init(text: String) throws {
    let parts = text.split(separator: "|").map { $0.split(separator: " ").map(String.init) }
    let words = parts[0]
    let has = { (flag: String) in words.dropFirst().contains(flag) }
    let pick = Pick.label(words.dropFirst().first ?? "")
    func number(_ index: Int) throws -> Int { try #require(Int(words[index])) }
    func option(_ name: String) -> String? {
      words.first { $0.hasPrefix("\(name)=") }.map { String($0.dropFirst(name.count + 1)) }
    }
    switch words[0] {
    case "deploy":
      var file = DataFile(stack: words[1] == "-" ? nil : words[1], machine: option("only").flatMap { Int($0) })
      file.services = try parts.dropFirst().map(DataService.init(words:))
      let from = try #require(option("from")).split(separator: ":")
      let client = DataClient(machine: from[0] == "0" ? nil : Int(from[0]), checkout: String(from[1]))
      self = .deploy(file, client, prunes: has("prune"), usesLocal: has("use-local"))
    case "rollBackStack": self = .rollBackStack(words[1])
    case "deleteStack": self = .deleteStack(words[1], withVolumes: has("volumes"), now: has("now"))
    case "scale": self = .scale(pick: pick, to: try number(2))
    case "restart": self = .restart(pick: pick)
    case "renew": self = .renew(pick: pick, now: has("now"))
    case "rollBackService": self = .rollBackService(pick: pick)
    case "deleteService": self = .deleteService(pick: pick)
    case "deleteVolume": self = .deleteVolume(pick: pick, now: has("now"))
    case "prune": self = .prune(all: has("all"))
    case "undelete": self = .undelete(pick: pick, replaces: has("replace"))
    case "adopt": self = .adopt(pick: pick)
    case "release": self = .release(pick: pick)
    case "move": self = .move(pick: pick, to: try number(2))
    case "importVolume": self = .importVolume(words[1], on: try number(2), replaces: has("replace"), now: has("now"))
    case "addStandby": self = .addStandby(pick: pick)
    case "failOver": self = .failOver(pick: pick, losesNode: has("lost"))
    case "restoreVolume": self = .restoreVolume(pick: pick)
    case "damage": self = .damage(pick: pick)
    case "crash": self = .crash(pick: pick)
    case "drain": self = .drain(try number(1))
    case "cutOff": self = .cutOff(try number(1))
    case "shutDown": self = .shutDown(try number(1))
    case "reboot": self = .reboot(try number(1), without: option("without"))
    case "rejoin": self = .rejoin(try number(1))
    case "runShort": self = .runShort(try number(1))
    case "restore": self = .restore(pick: pick)
    case "wait": self = .wait(seconds: words.count > 1 ? try number(1) : nil)
    default:
      let plain: [DataStep] = [.backUpVolumes, .followChoices, .heal, .backUp, .upgrade]
      self = try #require(plain.first { $0.description == words[0] })
    }
  }
}

extension DataService {
  fileprivate var text: String {
    let count = replicas.map { "\($0)" } ?? "global"
    let flags = (spreads ? ["spread"] : []) + (hasDeployReplicas ? ["deploy.replicas"] : [])
    return ([name, image, count] + flags + mounts.map(\.text)).joined(separator: " ")
  }

  fileprivate init(words: [String]) throws {
    self.init(words[0], replicas: Int(words[2]), image: words[1])
    spreads = words.contains("spread")
    hasDeployReplicas = words.contains("deploy.replicas")
    mounts = try words.dropFirst(3).filter { !["spread", "deploy.replicas"].contains($0) }.map { word in
      let name = String(word.drop { $0 != ":" }.dropFirst())
      let all: [DataMount] = [
        .volume(name), .named(name), .external(name), .bindVolume(name), .anonymous, .path(name), .reads(name),
        .existingPath, .expects(name),
      ]
      return try #require(all.first { $0.text == word })
    }
  }
}

extension DataMount {
  fileprivate var text: String {
    Mirror(reflecting: self).children.first.map { "\($0.label ?? ""):\($0.value)" } ?? "\(self)"
  }
}
