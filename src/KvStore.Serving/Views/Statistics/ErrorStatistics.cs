using System.Text;

namespace KvStore.Serving.Views.Statistics;

/// <summary>How often each kind of error was answered, by its first word. Used on the store's turn.</summary>
internal sealed class ErrorStatistics
{
    /// <summary>
    /// How many kinds are told apart. The store has some twenty; beyond this stand those that a client makes up, and
    /// they count in the total alone.
    /// </summary>
    private const int MaxKinds = 128;

    private const int MaxCodeBytes = 32;

    private readonly List<Kind> _kinds = [];

    /// <summary>Errors of all kinds.</summary>
    public long Total { get; private set; }

    /// <summary>Each kind by name, with its count and the part of it that other nodes have counted too.</summary>
    public IEnumerable<(string Code, long Count, long Relayed)> Kinds =>
        _kinds.Select(static k => (k.Name, k.Count, k.Relayed)).OrderBy(static k => k.Name, StringComparer.Ordinal);

    /// <summary>Counts an error.</summary>
    /// <param name="word">Its first word.</param>
    /// <param name="isRelayed">True if it is the reply of another node.</param>
    public void Count(ReadOnlySpan<byte> word, bool isRelayed = false)
    {
        Total++;
        // A script can make up any code, and INFO and metrics bring it to terminals and parsers.
        Span<byte> code = stackalloc byte[Math.Min(word.Length, MaxCodeBytes)];
        for (var i = 0; i < code.Length; i++)
            code[i] = (char)word[i] is < ' ' or > '~' or ':' or ',' or '=' ? (byte)'_' : word[i];
        foreach (var kind in _kinds)
        {
            if (!code.SequenceEqual(kind.Code))
                continue;
            kind.Count++;
            kind.Relayed += isRelayed ? 1 : 0;
            return;
        }
        if (_kinds.Count < MaxKinds)
            _kinds.Add(new Kind(code.ToArray()) { Count = 1, Relayed = isRelayed ? 1 : 0 });
    }

    /// <summary>As before the first error.</summary>
    public void Reset()
    {
        Total = 0;
        _kinds.Clear();
    }

    private sealed class Kind(byte[] code)
    {
        public byte[] Code { get; } = code;

        public string Name { get; } = Encoding.Latin1.GetString(code);

        public long Count { get; set; }

        public long Relayed { get; set; }
    }
}
