using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views.Settings;

namespace KvStore.Serving.Pipeline;

/// <summary>Rules for <see cref="CommandSpec.IsSecret"/>.</summary>
internal static class Secrets
{
    /// <summary>For CONFIG SET: the value of a setting that may be a secret.</summary>
    public static bool IsValueOfSetting(RequestArguments arguments, int index) =>
        index > 2 && index % 2 == 1 && RedisDirectives.MayBeSecret(Encoding.UTF8.GetString(arguments[index - 1]));

    /// <summary>For HELLO: the two arguments after AUTH. If a client has that name, this hides too much.</summary>
    public static bool FollowsAuth(RequestArguments arguments, int index) =>
        index > 2 && (arguments.Has(index - 1, "AUTH"u8) || arguments.Has(index - 2, "AUTH"u8));
}
