using System.Buffers;
using KvStore.Core.Replication.Writes;

namespace KvStore.Commands.Values.Json;

/// <summary>Prints values, in <see cref="CompactJson"/> unless it is given white space.</summary>
/// <param name="maxBytes">The longest text.</param>
/// <param name="setting">The setting to name if the text is longer.</param>
internal sealed class JsonOutput(int maxBytes, string setting = "kv.limits.value")
{
    /// <summary>A text that outgrows its buffer lies in the old one and in one of twice the size.</summary>
    private const int CopiesOfText = 3;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    /// <summary>Pays for the text as it grows; null for a text that is no longer than its source.</summary>
    public MemoryAccount? Account { get; init; }

    public byte[] Indent { get; set; } = [];

    public byte[] Newline { get; set; } = [];

    public byte[] Space { get; set; } = [];

    private bool IsCompact => Indent.Length + Newline.Length + Space.Length == 0;

    public static JsonRefusedException TooLong(int maxBytes, string setting = "kv.limits.value") =>
        JsonRefusedException.Limit($"the JSON text would be longer than {maxBytes} bytes ({setting})");

    /// <summary>The text, which is valid until the next call.</summary>
    public ReadOnlyMemory<byte> TextOf(JsonItem item)
    {
        if (IsCompact && !item.IsOpen && item.Text.Length <= maxBytes)
            return item.Text;
        _bytes.ResetWrittenCount();
        Write(item, depth: 0);
        return _bytes.WrittenMemory;
    }

    private void Write(JsonItem item, int depth)
    {
        if (!item.IsContainer || (IsCompact && !item.IsOpen))
        {
            Write(item.Text.Span);
            return;
        }
        var (children, isObject) = (item.Children, item.Kind == JsonKind.Object);
        item.Budget.Spend(children.Count);
        Write(isObject ? "{"u8 : "["u8);
        for (var i = 0; i < children.Count; i++)
        {
            if (i > 0)
                Write(","u8);
            BeginLine(depth + 1);
            if (isObject)
            {
                Write(children[i].Name.Span);
                Write(":"u8);
                Write(Space);
            }
            Write(children[i], depth + 1);
        }
        if (children.Count > 0)
            BeginLine(depth);
        Write(isObject ? "}"u8 : "]"u8);
    }

    private void BeginLine(int depth)
    {
        Write(Newline);
        for (var i = 0; i < depth && Indent.Length > 0; i++)
            Write(Indent);
    }

    private void Write(ReadOnlySpan<byte> text)
    {
        if (text.Length > maxBytes - _bytes.WrittenCount)
            throw TooLong(maxBytes, setting);
        if (text.Length > _bytes.FreeCapacity)
            Account?.Charge((long)CopiesOfText * Math.Max(_bytes.Capacity, text.Length));
        if (!text.IsEmpty)
            _bytes.Write(text);
    }
}
