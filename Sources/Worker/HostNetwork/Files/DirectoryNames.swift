import Foundation

/// Empty when it cannot be read.
func directoryNames(in path: String) -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }
