using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>
/// Counts repeated keys in constant memory. Their 64-bit hashes go to a temporary file, which is then read once for
/// each share of the hashes that fits in memory. A collision would only change a count.
/// </summary>
internal sealed class DuplicateCounter(int hashesAtOnce = DuplicateCounter.UsualHashesAtOnce) : IDisposable
{
    /// <summary>A set of this many takes about 11 MB.</summary>
    private const int UsualHashesAtOnce = 512 * 1024;

    private const int HashesPerRead = 8192;

    private readonly FileStream _file = ScratchFile.Create();
    private long _count;

    public void Add(RecordKey key)
    {
        var hash = ByteHash.Of(key.Name, ByteHash.Of([(byte)key.Database, (byte)(key.Database >> 8)], 1));
        _file.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<ulong>(in hash)));
        _count++;
    }

    /// <summary>The number of keys that are equal to an earlier one.</summary>
    public long Count()
    {
        var shares = (ulong)(_count / hashesAtOnce) + 1;
        var seen = new HashSet<ulong>((int)Math.Min(_count, hashesAtOnce + (hashesAtOnce / 16)));
        var block = new ulong[HashesPerRead];
        var distinct = 0L;
        for (var share = 0UL; share < shares; share++)
        {
            _file.Position = 0;
            for (var left = _count; left > 0; left -= HashesPerRead)
            {
                var hashes = block.AsSpan(0, (int)Math.Min(left, HashesPerRead));
                _file.ReadExactly(MemoryMarshal.AsBytes(hashes));
                foreach (var hash in hashes)
                {
                    if (Math.BigMul(hash, shares, out _) == share)
                        seen.Add(hash);
                }
            }
            distinct += seen.Count;
            seen.Clear();
        }
        return _count - distinct;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();
}
