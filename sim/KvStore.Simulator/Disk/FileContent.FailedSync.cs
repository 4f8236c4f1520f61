namespace KvStore.Simulator.Disk;

/// <content>
/// A sync that has failed, on a kernel that takes the pages for clean all the same: what they were to bring to the
/// platter reaches it only when it is written again.
/// </content>
internal sealed partial class FileContent
{
    // So many of the first changes are forgotten.
    private int _forgotten;

    /// <summary>A sync failed, and no later one will write what it should have.</summary>
    public void ForgetSync() => _forgotten = _changes.Count;

    /// <summary>
    /// What was written survives a power cut from here on, but for what was forgotten and not written again since.
    /// </summary>
    public void Sync()
    {
        var pieces = new List<(long From, long To, byte[] Old)>();
        for (var i = 0; i < _forgotten; i++)
        {
            // Of bytes that were changed twice the platter has the first.
            var change = _changes[i];
            var added = new List<(long, long, byte[])>
            {
                (change.Offset, change.Offset + change.Count, Old(change).ToArray()),
            };
            foreach (var (from, to, _) in pieces)
                Subtract(added, from, to);
            pieces.AddRange(added);
        }
        foreach (var change in _changes.Skip(_forgotten))
            Subtract(pieces, change.Offset, change.IsCut ? long.MaxValue : change.Offset + change.Count);
        Settle();
        foreach (var (from, _, old) in pieces)
        {
            _changes.Add(new Change(from, old.Length, _oldLength, Length, IsCut: false));
            Array.Resize(ref _old, Math.Max(_old.Length, _oldLength + old.Length));
            old.CopyTo(_old, _oldLength);
            _oldLength += old.Length;
        }
        _forgotten = pieces.Count;
    }

    private static void Subtract(List<(long From, long To, byte[] Old)> pieces, long from, long to)
    {
        for (var i = pieces.Count - 1; i >= 0; i--)
        {
            var piece = pieces[i];
            if (piece.To <= from || piece.From >= to)
                continue;
            pieces.RemoveAt(i);
            if (piece.From < from)
                pieces.Add((piece.From, from, piece.Old[..(int)(from - piece.From)]));
            if (piece.To > to)
                pieces.Add((to, piece.To, piece.Old[(int)(to - piece.From)..]));
        }
    }
}
