namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Tells a leader's followers whether a removal in slices is unfinished, so that they leave reads to the leader. It is
/// a receipt of no caller, and shorter than any <see cref="DefinitionRecord"/>.
/// <code>zero 8, is unfinished 1</code>
/// </summary>
internal static class SliceRecord
{
    public static ReadOnlySpan<byte> Unfinished => [0, 0, 0, 0, 0, 0, 0, 0, 1];

    public static ReadOnlySpan<byte> Finished => [0, 0, 0, 0, 0, 0, 0, 0, 0];

    public static bool Is(ReadOnlySpan<byte> value) => value.SequenceEqual(Unfinished) || value.SequenceEqual(Finished);
}
