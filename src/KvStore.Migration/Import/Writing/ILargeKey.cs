using KvStore.Backup.Publishing;

namespace KvStore.Migration.Import.Writing;

/// <summary>A collection that is too large for one command. It begins with a payload of RESTORE.</summary>
internal interface ILargeKey
{
    /// <summary>Null, or the reason why the key is skipped.</summary>
    string? Refusal { get; }

    /// <summary>Takes the members of a hash, set or sorted set faster than commands; null if it cannot.</summary>
    MemberRuns? Runs => null;

    /// <summary>Adds a command that adds <paramref name="members"/>, or -1. The words follow the key.</summary>
    void Write(ReadOnlySpan<byte> command, IReadOnlyList<byte[]> words, int members);

    /// <summary>Call it after members were added to <see cref="Runs"/>.</summary>
    void SendIfFull()
    {
    }

    /// <summary>Completes the key, unless there is a <see cref="Refusal"/>.</summary>
    void Commit();

    /// <summary>Deletes the key if it is unfinished.</summary>
    void Discard();
}
