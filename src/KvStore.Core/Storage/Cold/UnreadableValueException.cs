using System.Text;

namespace KvStore.Core.Storage.Cold;

/// <summary>A value that is only on disk is damaged there, or the disk has failed to read it.</summary>
/// <param name="name">Its storage key.</param>
/// <param name="cause">What went wrong.</param>
public sealed class UnreadableValueException(byte[] name, string cause)
    : IOException($"the value of key '{KeyOf(name)}' can't be read: {cause}")
{
    /// <summary>Enough to recognise a key in an error line.</summary>
    private const int MaxKeyBytes = 200;

    /// <summary>The message for the failure of a task, which the node's status may show without a login.</summary>
    public string WithoutKey { get; } = $"a cold value can't be read: {cause}";

    /// <summary>The key, as <see cref="KeyOf"/> gives it.</summary>
    public string Key { get; } = KeyOf(name);

    /// <summary>The key's database.</summary>
    public int Database { get; } = StorageKey.Parse(name).Database;

    /// <summary>False once it is no use to wait for the value.</summary>
    public bool MayBeRepaired => Damage is { IsGivenUp: false };

    internal DamagedValue? Damage { get; init; }

    /// <summary>The key of a storage key as printable ASCII, with the other bytes escaped.</summary>
    public static string KeyOf(ReadOnlySpan<byte> name)
    {
        var key = StorageKey.Parse(name).Key;
        var text = new StringBuilder();
        foreach (var next in key[..Math.Min(key.Length, MaxKeyBytes)])
            text.Append(next is >= 0x20 and < 0x7F and not (byte)'\\' ? $"{(char)next}" : $"\\x{next:x2}");
        return key.Length > MaxKeyBytes ? $"{text}..." : text.ToString();
    }
}
