extension String {
    /// Whether this is probably `other`, mistyped. Short words allow fewer errors, since all of them are similar.
    public func isNear(_ other: String) -> Bool { editDistance(to: other) <= min(2, count / 3) }

    /// Returns the number of letters to insert, remove or replace to turn one word into the other (Levenshtein
    /// distance). Names are short, so only the first 64 letters of this one count.
    public func editDistance(to other: String) -> Int {
        let target = Array(other)
        var row = Array(0...target.count)
        for (index, letter) in prefix(64).enumerated() {
            var previous = row[0]
            row[0] = index + 1
            for column in target.indices {
                let replaced = previous + (target[column] == letter ? 0 : 1)
                previous = row[column + 1]
                row[column + 1] = Swift.min(replaced, previous + 1, row[column] + 1)
            }
        }
        return row[target.count]
    }
}
