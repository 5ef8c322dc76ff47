import Foundation

/// Reads a file in /proc or /sys; empty on failure. Foundation's whole-file calls would return only the first page.
func kernelText(_ path: String) -> String {
  String(decoding: (try? FileHandle(forReadingAtPath: path)?.readToEnd()) ?? Data(), as: UTF8.self)
}

func fileText(_ path: String) -> String? {
  FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
}

/// The names in a directory; empty when the directory cannot be read.
func fileNames(in path: String) -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }
