using System.Text;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Shards;

/// <summary>The keys of a pin: those of a database that have a prefix.</summary>
internal sealed record PinRule(long Database, byte[] Prefix)
{
    /// <summary>The command that pins them, quoted for a POSIX shell.</summary>
    public string Command => "kv shards pin"
        + (Database != 0 || Prefix.Length == 0 ? $" --db {Database}" : "")
        + (Prefix.Length > 0 ? $" {ShellWord}" : "");

    // A control character needs the shell's other kind of quotes, which has escapes.
    private string ShellWord => Text == Encoding.UTF8.GetString(Prefix)
        ? $"'{Text.Replace("'", @"'\''", StringComparison.Ordinal)}'"
        : $"$'{string.Concat(Prefix.Select(Escaped))}'";

    private string Text => ControlCharacters.OnOneLine(Prefix);

    /// <summary>Reads the rule of a pin or a crossing.</summary>
    public static PinRule Read(Reply fields) => new(fields.Number("database"), fields.Field("prefix").Bytes.ToArray());

    public bool IsOf(Reply pin) =>
        Read(pin) is var other && other.Database == Database && other.Prefix.AsSpan().SequenceEqual(Prefix);

    public override string ToString() => Prefix.Length == 0 ? $"database {Database}"
        : Database == 0 ? $"'{Text}'"
        : $"'{Text}' in database {Database}";

    private static string Escaped(byte value) =>
        char.IsAsciiLetterOrDigit((char)value) ? $"{(char)value}" : $"\\x{value:x2}";
}
