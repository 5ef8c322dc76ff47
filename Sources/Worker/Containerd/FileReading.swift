import Foundation

/// A file of /proc or /sys; empty when it cannot be read. Foundation's whole-file calls read only its first page.
func kernelText(_ path: String) -> String {
  String(decoding: (try? FileHandle(forReadingAtPath: path)?.readToEnd()) ?? Data(), as: UTF8.self)
}

/// The file's text; nil when the file cannot be read.
func fileText(_ path: String) -> String? {
  FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
}

/// The names in a directory; empty when the directory cannot be read.
func fileNames(in path: String) -> [String] { (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? [] }
