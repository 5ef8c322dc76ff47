import Foundation

/// The names in a directory; empty when the directory cannot be read.
func directoryNames(in path: String) -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }
