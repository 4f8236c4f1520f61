using System.Buffers;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Races;
using KvStore.Commands.Values;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Confinement;

/// <summary>A command with its arguments. Each character is one byte.</summary>
/// <param name="Spec">The command or subcommand.</param>
/// <param name="Type">The entry of <see cref="Samples.ByType"/> whose keys it uses.</param>
/// <param name="Words">The name and the arguments.</param>
internal sealed record Call(CommandSpec Spec, string Type, string[] Words)
{
    /// <summary>A key of the user that does not exist.</summary>
    public const string NewKey = "own:new";

    /// <summary>The user's own first key of this type.</summary>
    public string Key => KeyOf("own:", Type);

    public static string KeyOf(string prefix, string type, string sampleKey = Move.Key) =>
        $"{prefix}{(sampleKey == Move.Key ? 'k' : 'o')}:{type.Replace(' ', '-')}";

    /// <summary>Gives the keys of a sample a prefix, and names of their type.</summary>
    public static string[] Rename(string[] words, string prefix, string type) =>
        Array.ConvertAll(words, word => word is Move.Key or Move.OtherKey ? KeyOf(prefix, type, word) : word);

    /// <summary>The stored name of a key or a field, which includes its database.</summary>
    public static string Encode(int database, string key, string? field = null)
    {
        var (bytes, member) = (Encoding.Latin1.GetBytes(key), Encoding.Latin1.GetBytes(field ?? ""));
        var name = new StorageKey(database, bytes, field is null ? KeyType.None : KeyType.Hash, member);
        return Encoding.Latin1.GetString(name.ToArray());
    }

    /// <summary>A command in the form that KVDATA PUBLISH takes.</summary>
    public static string Stage(params string[] words)
    {
        var bytes = new ArrayBufferWriter<byte>();
        StagedCommands.WriteCount(bytes, words.Length);
        Array.ForEach(words, word => StagedCommands.WriteWord(bytes, Encoding.Latin1.GetBytes(word)));
        return Encoding.Latin1.GetString(bytes.WrittenSpan);
    }

    public static string Print(string[][] commands) =>
        string.Join("; ", commands.Select(static words => string.Join(' ', words.Select(RespValue.Quote))));
}
