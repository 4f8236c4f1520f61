namespace KvStore.Core.Binary;

/// <summary>Reads the fields of a message.</summary>
public delegate TMessage ReadFields<out TMessage>(ref ByteReader from);

/// <summary>One kind of message in bytes.</summary>
/// <typeparam name="TBase">What all its kinds are.</typeparam>
/// <param name="key">The byte that says which kind it is.</param>
/// <param name="type">The type of its messages.</param>
public abstract class ByteFormat<TBase>(byte key, Type type)
{
    /// <summary>The byte that says which kind it is.</summary>
    public byte Key => key;

    /// <summary>The type of its messages.</summary>
    public Type Type => type;

    /// <summary>About how many bytes a message takes.</summary>
    public abstract int SizeOf(TBase message);

    /// <summary>Writes the fields.</summary>
    public abstract void Write(ByteWriter to, TBase message);

    /// <summary>Reads the fields.</summary>
    /// <exception cref="FormatException">The bytes are not that message.</exception>
    public abstract TBase Read(ref ByteReader from);
}

/// <summary>One kind of message in bytes: how its fields are written and read stands in one place.</summary>
/// <typeparam name="TBase">What all kinds are.</typeparam>
/// <typeparam name="TMessage">This kind.</typeparam>
/// <param name="key">The byte that says which kind it is.</param>
/// <param name="write">Writes the fields.</param>
/// <param name="read">Reads them.</param>
/// <param name="size">What a message takes that is larger than a few fields; null for small ones.</param>
public sealed class ByteFormat<TBase, TMessage>(
    byte key, Action<ByteWriter, TMessage> write, ReadFields<TMessage> read, Func<TMessage, int>? size = null)
    : ByteFormat<TBase>(key, typeof(TMessage))
    where TMessage : TBase
{
    private const int FewFields = 64;

    /// <inheritdoc/>
    public override int SizeOf(TBase message) => size?.Invoke((TMessage)message!) ?? FewFields;

    /// <inheritdoc/>
    public override void Write(ByteWriter to, TBase message) => write(to, (TMessage)message!);

    /// <inheritdoc/>
    public override TBase Read(ref ByteReader from) => read(ref from);
}
