using KvStore.Serving.Views;

namespace KvStore.Scripting.Sandbox;

/// <summary>A script that is compiled, and where Lua keeps its function.</summary>
/// <param name="digest">The SHA-1 of its text in hexadecimal digits.</param>
/// <param name="flags">What it says of itself.</param>
/// <param name="function">The reference to the function.</param>
/// <param name="text">Its source.</param>
/// <param name="sizeBytes">Its memory, in the interpreter and as source.</param>
internal sealed class CompiledScript(string digest, ScriptFlags flags, int function, byte[] text, long sizeBytes)
    : IScript
{
    /// <inheritdoc/>
    public string Digest { get; } = digest;

    /// <inheritdoc/>
    public ScriptFlags Flags { get; } = flags;

    /// <summary>The reference to the function.</summary>
    public int Function { get; } = function;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> Text => text;

    /// <inheritdoc/>
    public long Stamp { get; set; }

    /// <summary>Its memory, in the interpreter and as source, roughly.</summary>
    public long SizeBytes { get; } = sizeBytes;

    /// <inheritdoc/>
    public bool IsKept { get; set; }

    /// <summary>Its place in the order of eviction.</summary>
    public LinkedListNode<CompiledScript> Place => field ??= new(this);
}
