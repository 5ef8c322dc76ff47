import Foundation

/// The first entries of a directory, without reading all of a large one. Blocks.
func firstNames(_ limit: Int, in path: String) throws(POSIXError) -> [String] {
  guard let directory = opendir(path) else { throw POSIXError.last }
  defer { closedir(directory) }
  var names: [String] = []
  while names.count < limit {
    errno = 0
    guard let entry = readdir(directory) else {
      if errno == 0 { break }
      throw POSIXError.last
    }
    // Read the name through a pointer, because the last entry of readdir's buffer may be shorter than `dirent`.
    guard let start = entry.pointer(to: \.d_name.0) else { continue }
    let name = String(cString: start)
    if name != ".", name != ".." { names.append(name) }
  }
  return names
}
