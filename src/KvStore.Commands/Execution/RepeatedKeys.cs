using KvStore.Core.Memory;

namespace KvStore.Commands.Execution;

/// <summary>Finds the keys that a command names more than once, so that it reads a large one only once.</summary>
/// <param name="first">The argument at which the keys begin.</param>
internal struct RepeatedKeys(int first)
{
    /// <summary>So few keys are compared directly, which allocates nothing.</summary>
    private const int ComparedKeys = 8;

    private HashSet<byte[]>? _later;

    /// <summary>Whether an earlier argument names this key. Ask for each key in order.</summary>
    public bool IsRepeat(scoped ref readonly CommandContext context, int index)
    {
        for (var i = first; i < Math.Min(index, first + ComparedKeys); i++)
        {
            if (context[i].SequenceEqual(context[index]))
                return true;
        }
        if (index < first + ComparedKeys)
            return false;
        _later ??= new(BytesComparer.Instance);
        return !_later.GetAlternateLookup<ReadOnlySpan<byte>>().Add(context[index]);
    }
}
