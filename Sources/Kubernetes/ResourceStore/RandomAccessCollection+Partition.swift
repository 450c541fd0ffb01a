extension RandomAccessCollection {
    /// Returns the index of the first element that meets the condition, or `endIndex` if none does.
    ///
    /// - Precondition: All elements that meet the condition come last.
    func partitioningIndex(where condition: (Element) -> Bool) -> Index {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = index(low, offsetBy: distance(from: low, to: high) / 2)
            if condition(self[middle]) { high = middle } else { low = index(after: middle) }
        }
        return low
    }
}
