using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline;

/// <summary>Rules for <see cref="CommandSpec.IsSecret"/>.</summary>
internal static class Secrets
{
    private static readonly string[] SecretWords = ["pass", "secret"];

    /// <summary>For CONFIG SET: the value of a setting whose name suggests a secret.</summary>
    public static bool IsValueOfSetting(RequestArguments arguments, int index)
    {
        var isValue = index > 2 && index % 2 == 1;
        if (!isValue)
            return false;
        var name = Encoding.UTF8.GetString(arguments[index - 1]);
        return name.StartsWith("master", StringComparison.OrdinalIgnoreCase)
            || Array.Exists(SecretWords, word => name.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>For HELLO: the two arguments after AUTH. If a client has that name, this hides too much.</summary>
    public static bool FollowsAuth(RequestArguments arguments, int index) =>
        index > 2 && (arguments.Has(index - 1, "AUTH"u8) || arguments.Has(index - 2, "AUTH"u8));
}
