using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace KvStore.Client;

/// <summary>A Lua script: <c>KEYS</c> and <c>ARGV</c> are what it is given. Keep it in a static field.</summary>
/// <param name="text">What it says.</param>
[SuppressMessage("Security", "CA5350", Justification = "SHA-1 is the name that nodes know scripts by, and no secret.")]
public sealed class KvScript(string text)
{
    /// <summary>What it says.</summary>
    public string Text { get; } = text;

    /// <summary>The name that nodes know it by: its SHA-1, in hexadecimal digits.</summary>
    public string Digest { get; } = Convert.ToHexString(SHA1.HashData(Encoding.UTF8.GetBytes(text))).ToLowerInvariant();

    internal KvValue[] Call(string verb, string script, KvValue[] keys, KvValue[] arguments) =>
        [verb, script, keys.Length, .. keys, .. arguments];
}
