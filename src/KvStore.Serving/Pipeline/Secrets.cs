using KvStore.Commands.Execution;
using KvStore.Serving.Views.Settings;

namespace KvStore.Serving.Pipeline;

/// <summary>Rules for <see cref="CommandSpec.IsSecret"/>.</summary>
internal static class Secrets
{
    /// <summary>For CONFIG SET: the value of a setting that may be a secret.</summary>
    public static bool IsValueOfSetting(ref readonly CommandContext context, int index) =>
        index > 2 && index % 2 == 1 && !RedisDirectives.MayShow(context.Text(index - 1), context.Settings);

    /// <summary>For HELLO: the two arguments after AUTH. If a client has that name, this hides too much.</summary>
    public static bool FollowsAuth(ref readonly CommandContext context, int index) =>
        index > 2 && (context.Arguments.Has(index - 1, "AUTH"u8) || context.Arguments.Has(index - 2, "AUTH"u8));
}
