namespace KvStore.Protocol.Resp;

/// <summary>
/// What the parser and the batch must know of a command: where its keys are, and whether it may write.
/// </summary>
public abstract class CommandShape
{
    /// <summary>True when the command may change the data.</summary>
    public abstract bool MayWrite { get; }

    /// <summary>True for a read that sees the leader's writes by default.</summary>
    public virtual bool IsOrderedRead => false;

    /// <summary>True when this request may change the data. For a container, its subcommand decides.</summary>
    public virtual bool MayWriteWith(RequestArguments arguments) => MayWrite;

    /// <summary>
    /// True when argument <paramref name="index"/> of <paramref name="count"/> is a key, and the limit of keys applies
    /// to it; 0 is the command's name.
    /// </summary>
    public abstract bool IsKey(int index, int count);
}

/// <summary>
/// Finds a command by the name that a request begins with. The parser asks once for each request and hands the answer
/// on in the batch, so the executor does not ask again. Asked by many connections at once.
/// </summary>
public interface ICommandLookup
{
    /// <summary>The command of this name, in any case; null when there is none.</summary>
    CommandShape? Find(ReadOnlySpan<byte> name);
}
