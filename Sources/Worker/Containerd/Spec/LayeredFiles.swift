import CLinux
import FoundationEssentials
import Glibc

/// Reads an image's files from its layers' directories, without mounting them. The topmost layer with the path wins.
///
/// As in overlayfs, a 0/0 character device marks a deleted file, and an extended attribute makes a directory hide its
/// counterparts in lower layers: https://docs.kernel.org/filesystems/overlayfs.html
struct LayeredFiles {
  /// The layers' directories, topmost first.
  let layers: [String]

  private static let mostLinks = 16
  private static let mostBytes = 4 << 20

  /// - Parameter mounts: the snapshotter's mounts: one overlay, or one bind mount of the only layer.
  init(_ mounts: [Containerd_Types_Mount]) {
    guard let mount = mounts.last else {
      layers = []
      return
    }
    let option = { (name: String) in
      mount.options.first { $0.hasPrefix(name + "=") }.map { $0.dropFirst(name.count + 1) }
    }
    if mount.type == "overlay" {
      layers =
        (option("upperdir").map { [String($0)] } ?? [])
        + (option("lowerdir") ?? "").split(separator: ":").map(String.init)
    } else {
      layers = [mount.source]
    }
  }

  /// The file's text; nil when there is none. Symbolic links are followed inside the image only.
  func text(_ path: String) -> String? {
    var components = path.split(separator: "/").map(String.init)
    for _ in 0..<Self.mostLinks {
      switch find(components) {
      case .missing: return nil
      case .link(let next): components = next
      case .file(let path):
        guard let size = (try? FileManager.default.attributesOfItem(atPath: path))?[.size] as? Int,
          size <= Self.mostBytes
        else { return nil }
        return fileText(path)
      }
    }
    return nil
  }

  private enum Found {
    case missing
    case file(String)
    /// A symbolic link was found, and the search continues with this path.
    case link([String])
  }

  private func find(_ components: [String]) -> Found {
    layers: for layer in layers {
      var path = layer
      var hidesBelow = false
      for (index, component) in components.enumerated() {
        path += "/" + component
        var file = clinux_file()
        guard clinux_lstat(path, &file) else {
          if hidesBelow { return .missing }
          continue layers
        }
        switch file.mode & S_IFMT {
        case S_IFLNK: return Self.followed(path, components, at: index)
        case S_IFDIR: hidesBelow = hidesBelow || Self.isOpaque(path)
        case S_IFREG where index == components.count - 1: return .file(path)
        // Treat a deleted file as missing. Do the same for a device or a pipe, since reading one might never end.
        default: return .missing
        }
      }
      return .missing
    }
    return .missing
  }

  private static func followed(_ link: String, _ components: [String], at index: Int) -> Found {
    guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: link) else { return .missing }
    var result = target.hasPrefix("/") ? [] : Array(components[..<index])
    for part in target.split(separator: "/").map(String.init) + components[(index + 1)...] {
      switch part {
      case ".": continue
      case "..": _ = result.popLast()
      default: result.append(part)
      }
    }
    return .link(result)
  }

  private static func isOpaque(_ path: String) -> Bool {
    let names = ["trusted.overlay.opaque", "user.overlay.opaque"]
    return names.contains { name in
      var value: UInt8 = 0
      return lgetxattr(path, name, &value, 1) == 1 && value == UInt8(ascii: "y")
    }
  }
}
