using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.Endpoints;
using Amazon.Runtime.SharedInterfaces;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;

namespace KvStore.S3;

/// <summary>Creates the SDK's clients so that they keep to a custom endpoint.</summary>
internal static class AwsClients
{
    public static AmazonS3Client CreateS3()
    {
        // The clients that the SDK makes for credentials need it too. Other applications keep their default.
        if (Environment.GetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS") == "1")
            AWSConfigs.HttpClientFactory ??= new BufferingClients();
        // Many compatible servers lack the newer checksums. The signature still covers each upload's SHA-256.
        var config = new AmazonS3Config
        {
            HttpClientFactory = new BufferingClients(),
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        var endpoint = PinEndpoint(config);
        config.ForcePathStyle = endpoint is not null;
        var found = DefaultAWSCredentialsIdentityResolver.GetCredentials(config);
        var client = new AmazonS3Client(
            found is AssumeRoleWithWebIdentityCredentials role ? new WebIdentity(role) : found, config);
        if (endpoint is not null)
            Verify(client, endpoint, client.DetermineServiceOperationEndpoint(new ListBucketsRequest()));
        return client;
    }

    // Unless it is assigned, the SDK drops an endpoint from the environment in favor of the region's.
    private static Uri? PinEndpoint(ClientConfig config)
    {
        if (config.ServiceURL is not { Length: > 0 } endpoint)
            return null;
        config.ServiceURL = endpoint;
        config.AuthenticationRegion = Environment.GetEnvironmentVariable("AWS_REGION");
        return new(endpoint);
    }

    // Data for a private server must never go to Amazon, whichever SDK version an application has. No I/O.
    private static void Verify(AmazonServiceClient client, Uri endpoint, Endpoint chosen)
    {
        if (new Uri(chosen.URL).Authority == endpoint.Authority)
            return;
        client.Dispose();
        throw new IOException($"the AWS SDK ignores the custom endpoint, and would use {chosen.URL}");
    }

    private sealed class WebIdentity(AssumeRoleWithWebIdentityCredentials role)
        : AssumeRoleWithWebIdentityCredentials(role.WebIdentityTokenFile, role.RoleArn, role.RoleSessionName)
    {
        protected override ICoreAmazonSTS CreateClient()
        {
            var config = new AmazonSecurityTokenServiceConfig();
            if (PinEndpoint(config) is not { } endpoint)
                return base.CreateClient();
            var client = new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), config);
            Verify(client, endpoint, client.DetermineServiceOperationEndpoint(new AssumeRoleWithWebIdentityRequest()));
            return client;
        }
    }
}
