using System.Buffers;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Documents;

/// <summary>Is derived from a document, and follows its patches. Any other write discards it.</summary>
public interface IDocumentIndex
{
    /// <summary>The document was patched, or a patch was undone.</summary>
    void OnPatched(Patch patch);
}

/// <summary>A large document in recent use. Its memory is the stored text, until the key's next write.</summary>
public sealed unsafe class OpenDocument : MemoryManager<byte>
{
    private byte* _text;

    /// <summary>The name of a document's only member. It is stored.</summary>
    public static ReadOnlySpan<byte> Member => "$"u8;

    /// <summary>Null until a reader attaches one.</summary>
    public IDocumentIndex? Index { get; set; }

    /// <summary>The version of the text.</summary>
    public VersionStamp Version { get; private set; }

    internal int Length { get; private set; }

    /// <summary>The XOR of its page's bytes, while the page's checksum and digest are outdated.</summary>
    internal byte? Parity { get; set; }

    /// <inheritdoc/>
    public override Span<byte> GetSpan() => new(_text, Length);

    /// <inheritdoc/>
    public override MemoryHandle Pin(int elementIndex = 0) => new(_text + elementIndex);

    /// <inheritdoc/>
    public override void Unpin()
    {
    }

    internal void Show(VersionStamp version, byte* text, int length)
    {
        _text = text;
        (Version, Length) = (version, length);
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
    }
}
