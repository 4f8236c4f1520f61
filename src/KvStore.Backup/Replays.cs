using System.Security.Cryptography;
using KvStore.Core.Backup;
using KvStore.Core.Storage;

namespace KvStore.Backup;

/// <summary>Gives a <see cref="CopyReplay"/> the randomness and the file that it cannot get itself.</summary>
internal static class Replays
{
    public static CopyReplay Create(IEntryVisitor? output, string folder) =>
        new(output, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))))
        {
            SpillFile = new TemporaryFile(folder),
        };
}
