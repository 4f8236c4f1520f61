using System.Text;
using KvStore.Hocon;
using KvStore.Serving.Views.Settings;

namespace KvStore.Hosting.Configuration;

/// <summary>Refuses a password or secret that would not reach the node as it was given.</summary>
internal static class SecretSettings
{
    public const string LossyText = "is not valid UTF-8; write random bytes as text: openssl rand -hex 32";

    /// <summary>Whether a text has lost bytes: .NET replaces the invalid ones in variables and arguments.</summary>
    public static bool IsLossy(string text) => text.EnumerateRunes().Contains(Rune.ReplacementChar);

    /// <summary>Checks every secret setting.</summary>
    /// <exception cref="HoconException">Different values would count as the same; the message quotes none.</exception>
    public static void ThrowIfAltered(HoconObject chosen)
    {
        foreach (var path in RedisDirectives.SecretPaths)
        {
            var value = chosen.Find(path);
            var items = value is HoconArray array ? array.Items : [value!];
            foreach (var text in items.OfType<HoconScalar>())
            {
                if (IsLossy(text.Text))
                    throw new HoconException(text.Position, $"{path} {LossyText}");
                // Akka.NET's reader takes these for an absent value.
                if (text.Text.Length > 0 && text.Text.Trim() is "" or "null")
                    throw new HoconException(text.Position, $"{path} would count as not set; for none, use \"\"");
            }
        }
    }
}
